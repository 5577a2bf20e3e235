package clientconfig

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestLoad_PulumiConfiguration(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.json")
	const text = `{"weir:bootstrapServers": {"value": "old:1"}, "weir:username": {"value": "shop"}, "weir:password": {"value": "a\"b", "secret": true}}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := Load(file, "new:2")
	if login := c.Identity.Password; err != nil || !slices.Equal(c.Bootstrap, []string{"new:2"}) || login.User != "shop" || login.Password != `a"b` {
		t.Errorf("got %+v and error %v, want the stack's login for new:2", c, err)
	}
}

func TestProvider_ErrorsNameItsKeys(t *testing.T) {
	clientSetting := regexp.MustCompile(`(ssl|sasl|security|bootstrap)\.[a-z]|--bootstrap`)
	for key, c := range map[string]Provider{
		"bootstrapServers":  {BootstrapServers: "a:b"},
		"caCertificate":     {CACertificate: "ca.pem"},
		"client":            {ClientCertificate: "user.pem", ClientKey: "user.key"},
		"saslMechanism":     {Username: "shop", Password: "p", SASLMechanism: "SCRAM"},
		"securityProtocol":  {SecurityProtocol: "TLS"},
		"username and pass": {SecurityProtocol: "SASL_SSL", SASLMechanism: "PLAIN"},
	} {
		c.BootstrapServers = cmp.Or(c.BootstrapServers, "kafka:9092")
		if _, err := c.Load(); err == nil || !strings.Contains(err.Error(), key) || clientSetting.MatchString(err.Error()) {
			t.Errorf("%+v: got error %v, want one that names %s and no client setting", c, err, key)
		}
	}
}
