package machine

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"weir/provision/certificate"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestServed_RestartIsDueUntilTheKeyStoreIsServed(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	pair, err := certificate.NewCA("renewed", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	renewed, err := certificate.Parse(pair.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	v := Service{Unit: "kafka.service", OwnCertificates: &OwnCertificates{Address: "127.0.0.1"}}
	s := State{Services: []Service{v}}
	for due, stored := range map[bool][]byte{true: renewed.Raw, false: server.Certificate().Raw} {
		o := Observed{Services: map[string]ObservedService{v.Unit: {Active: "active", Sub: "running", Enabled: true}}}
		line := fmt.Sprintf("%s\tpublic\t%s\t\t/k.pem\t%s\t1\t1\t0\t%d", v.Unit, server.Listener.Addr(), base64.StdEncoding.EncodeToString(stored), time.Now().Unix())
		if err := readServed(s, scriptOutput{"served": {line}}, &o); err != nil {
			t.Fatal(err)
		}
		probeServed(t.Context(), struct {
			remote.Runner
			remotetest.LoopbackDialer
		}{}, s, o)
		d := differ{want: s, is: o}
		d.services()
		if words := o.Services[v.Unit].Words(v); strings.Contains(words, "restart due: listener PUBLIC") != due || (len(d.steps) == 1 && d.steps[0].Scheduled) != due {
			t.Errorf("due %t: got %q and the steps %v", due, words, d.steps)
		}
	}
}
