package connect

import (
	"context"
	"strings"
	"testing"
	"time"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
)

// fileReader is a machine that returns the content of the file that a script names.
type fileReader map[string]string

func (fileReader) Machine() string { return "a" }

func (f fileReader) Run(_ context.Context, script remote.Script) (remote.Result, error) {
	for path, content := range f {
		if strings.Contains(script.Text, path) {
			return remote.Result{Stdout: []byte(content)}, nil
		}
	}
	return remote.Result{}, nil
}

func TestCheckCertificates(t *testing.T) {
	now := time.Now()
	ca, err := certificate.NewCA("test", now)
	if err != nil {
		t.Fatal(err)
	}
	own, err := ca.Issue("10.0.0.1", now)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := certificate.Parse(own.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	late := leaf.NotAfter.Add(-time.Hour)
	for path, content := range map[string]string{
		rest.IdentityFile:    own.Key + own.Certificate + ca.Certificate,
		connector.ClientFile: connector.Properties(map[string]string{"ssl.keystore.key": own.Key, "ssl.keystore.certificate.chain": own.Certificate}),
	} {
		wantError(t, CheckCertificates(t.Context(), fileReader{path: content}, now), "")
		wantError(t, CheckCertificates(t.Context(), fileReader{path: content}, late), path+" expires on "+leaf.NotAfter.Format(time.DateOnly))
	}
	wantError(t, CheckCertificates(t.Context(), fileReader{connector.ClientFile: "bootstrap.servers=b:9092\n"}, late), "")
}
