package provider

import (
	"fmt"
	"strings"
	"testing"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/kafka/security/certificate"
)

func TestConfig_SelectsTheProtocol(t *testing.T) {
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	user, err := ca.IssueUser("shop", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for want, c := range map[string]Config{
		`TLS false, SASL "", mTLS false`:             {},
		`TLS true, SASL "", mTLS false`:              {CACertificate: ca.Certificate},
		`TLS true, SASL "SCRAM-SHA-512", mTLS false`: {Username: "shop", Password: ` "a\n b`},
		`TLS false, SASL "PLAIN", mTLS false`:        {Username: "shop", Password: "p", SASLMechanism: "plain", SecurityProtocol: "sasl_plaintext"},
		`TLS true, SASL "", mTLS true`:               {CACertificate: ca.Certificate, ClientCertificate: user.Certificate, ClientKey: user.Key},
		"username and password together":             {Password: "p"},
		"combined only with bootstrapServers":        {ClientConfig: "client", Username: "shop"},
	} {
		c.BootstrapServers = "kafka.invalid:9092"
		loaded, err := c.load()
		id := loaded.Identity
		got := fmt.Sprintf("TLS %t, SASL %q, mTLS %t", !id.Plain, id.Password.Mechanism, len(id.Certificate.Certificate) > 0)
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && (got != want || id.Password.Password != c.Password) {
			t.Errorf("got %s with password %q and error %v, want %s", got, id.Password.Password, err, want)
		}
	}
}

func TestCheckConfig_MarksSecrets(t *testing.T) {
	text := property.New("text")
	res, err := serve(t).CheckConfig(p.CheckRequest{Inputs: property.NewMap(map[string]property.Value{"password": text, "clientKey": text, "cluster": text})})
	if in := res.Inputs; err != nil || !in.Get("password").Secret() || !in.Get("clientKey").Secret() || !in.Get("cluster").Equals(text) {
		t.Errorf("got %#v, %v", in, err)
	}
}

func TestImport_FailsWithoutReadingAnything(t *testing.T) {
	server := serve(t)
	for kind := range registered(t, &Env{}).kinds {
		want := "docs/adopt.md"
		if kind == topicKind || kind == userKind {
			want = "bootstrapServers"
		}
		_, err := server.Read(p.ReadRequest{ID: "orders", Urn: resource.URN("urn:pulumi:dev::shop::weir:index:" + kind + "::orders")})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want an error with %q", kind, err, want)
		}
	}
}
