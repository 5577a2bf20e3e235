package servedcert

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
)

func TestListener_RestartReasonAndDefect(t *testing.T) {
	now := time.Now()
	cert := func(subject string, days int, names ...string) *x509.Certificate {
		return &x509.Certificate{Raw: fmt.Append(nil, subject, days, names), Subject: pkix.Name{CommonName: subject}, DNSNames: names, NotBefore: now.AddDate(0, 0, days-90), NotAfter: now.AddDate(0, 0, days)}
	}
	old, renewed, renamed := cert("k", 30, "a", "b"), cert("k", 90, "a", "b", "c"), cert("other", 90, "a", "b")
	type store = []*x509.Certificate
	for name, c := range map[string]struct {
		store          store
		edit           func(*Listener)
		reason, defect string
	}{
		"loaded":                  {store: store{renamed, old}},
		"reload pending":          {store: store{renewed}},
		"several keys":            {store: store{renamed, renewed}},
		"reload failed":           {store: store{renewed}, edit: func(l *Listener) { l.Store.waited = time.Hour }, reason: "reload has failed"},
		"overdue":                 {store: store{renewed}, edit: func(l *Listener) { l.Served = cert("k", 2, "a") }, reason: "valid only until"},
		"new subject":             {store: store{renamed}, reason: "new subject"},
		"lost name":               {store: store{cert("k", 90, "a")}, reason: "alternative name"},
		"lost advertised name":    {store: store{cert("k", 90, "b")}, defect: "not valid for a"},
		"expired":                 {store: store{cert("other", -1, "a")}, defect: "valid only from"},
		"not yet valid":           {store: store{cert("other", 91, "a")}, defect: "valid only from"},
		"restart did not help":    {store: store{renamed}, edit: func(l *Listener) { l.Store.Replaced = false }},
		"replaced by CA rotation": {store: store{renamed}, edit: func(l *Listener) { l.Store.Own = false }},
		"unreachable":             {store: store{renamed}, edit: func(l *Listener) { l.Served = nil }},
		"unreadable":              {},
	} {
		l := Listener{Now: now, Served: old, host: "a", Store: Store{Own: true, Replaced: true, Certificates: c.store}}
		if c.edit != nil {
			c.edit(&l)
		}
		for _, pair := range [][2]string{{l.RestartReason(), c.reason}, {l.Defect(), c.defect}} {
			if got, want := pair[0], pair[1]; (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}
}

func TestScript_DescribesTLSListeners(t *testing.T) {
	dir := t.TempDir()
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"broker-1.pem": ca.Certificate, "my store.pem": "\ufeff" + strings.ReplaceAll(ca.Certificate+ca.Key+ca.Certificate, "\n", "\r\n"),
		"server.properties": "listeners=PLAIN://:9092,SSL://[::1]:9093,PUBLIC://0.0.0.0:9192\nadvertised.listeners=PUBLIC://k.example:443\n" +
			"listener.security.protocol.map=PLAIN:PLAINTEXT,PUBLIC:SASL_SSL\nssl.keystore.location=./broker-1.pem\nlistener.name.public.ssl.keystore.location=my store.pem\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		pid, year int
		allStores bool
		want      string
	}{
		"stopped":    {0, 2000, false, ""},
		"replaced":   {7, 2000, false, "SSL m:9093  false true 1;PUBLIC m:9192 k.example true true 2;"},
		"unchanged":  {7, 2999, false, "SSL m:9093  false false 0;PUBLIC m:9192 k.example true false 0;"},
		"all stores": {7, 2999, true, "SSL m:9093  false false 1;PUBLIC m:9192 k.example true false 2;"},
	} {
		systemctl := fmt.Sprintf("systemctl() { echo MainPID=%d; echo ExecMainStartTimestamp=%d-01-01; }\n", c.pid, c.year)
		cmd := exec.CommandContext(t.Context(), "sh", "-euc", systemctl+Script([]raftcert.Node{{Unit: "kafka.service", Config: "./server.properties"}}, c.allStores))
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		all, parseErr := Parse(strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }))
		if err != nil || parseErr != nil {
			t.Fatalf("%s: %v, %v\n%s", name, err, parseErr, out)
		}
		echo := func(_ context.Context, address string) (*x509.Certificate, error) {
			return &x509.Certificate{Raw: []byte(address)}, nil
		}
		got := ""
		for _, l := range Probe(t.Context(), echo, "m", all) {
			got += fmt.Sprintf("%s %s %s %t %t %d;", l.Name, l.Served.Raw, l.host, l.Store.Own, l.Store.Replaced, len(l.Store.Certificates))
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
