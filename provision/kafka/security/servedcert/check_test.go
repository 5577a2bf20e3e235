package servedcert

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestCheck_RestartIsDueUntilTheKeyStoreIsServed(t *testing.T) {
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
	v := machine.Service{Unit: "kafka.service", RestartChecks: []machine.RestartCheck{
		raftcert.Node{Unit: "kafka.service"}, Check{Node: raftcert.Node{Unit: "kafka.service"}, Address: "127.0.0.1"},
	}}
	want := machine.State{Cluster: "c", Component: "kafka", Services: []machine.Service{v},
		Files: []machine.File{{Path: machine.UnitDir + "/" + v.Unit, Owner: "root", Group: "root", Mode: 0o644}}}
	for due, stored := range map[bool][]byte{true: renewed.Raw, false: server.Certificate().Raw} {
		r := remotetest.New("m1")
		r.On(remotetest.Any(), remotetest.Stdout(fmt.Sprintf("@services\nId=%s\nLoadState=loaded\nActiveState=active\nSubState=running\nUnitFileState=enabled\n"+
			"@check 0 %[1]s\n@check 1 %[1]s\n%[1]s\tpublic\t%s\t\t/k.pem\t%s\t1\t1\t0\t%d\n@end\n",
			v.Unit, server.Listener.Addr(), base64.StdEncoding.EncodeToString(stored), time.Now().Unix())))
		is, err := machine.Observe(t.Context(), struct {
			remote.Runner
			remotetest.LoopbackDialer
		}{Runner: r}, want)
		if err != nil {
			t.Fatal(err)
		}
		steps := machine.Diff("m1", want, is).Steps
		scheduled := slices.ContainsFunc(steps, func(s machine.Step) bool { return s.Scheduled })
		if words := is.Services[v.Unit].Words(v); strings.Contains(words, "restart due: listener PUBLIC") != due || scheduled != due {
			t.Errorf("due %t: got %q and the steps %v", due, words, steps)
		}
	}
	if script := machine.ObserveScript(want); !strings.Contains(script, "echo '@check 1 kafka.service'\n"+v.RestartChecks[1].Script()) {
		t.Errorf("the check has no section of its own in\n%s", script)
	}
}
