package connector

import (
	"fmt"
	"strings"
	"testing"
)

func TestValidate_Variables(t *testing.T) {
	const reads, provider, valid = "has a variable that could read", "own config provider", "<nil>"
	for _, c := range []struct{ name, key, value, want string }{
		{"the workers' credentials", "label", Reference(ClientFile, "ssl.keystore.key"), reads},
		{"another connector's secret", "label", Reference(Dir+"/other.0123456789ab.properties", "password"), reads},
		{"inside a value", "url", "https://example.org/${topic}?q=${file:/a:b}&r=1", reads},
		{"without a path", "label", "${file:key}", reads},
		{"after a dollar sign", "label", "$${file:/a:b}", reads},
		{"with a line break", "label", "${file:/a\n:b}", reads},
		{"inside another variable", "label", "${a:" + Reference(ClientFile, "k") + "}", reads},
		{"another provider", "label", "${dir:/etc/weir/connect:client.properties}", reads},
		{"redundant separators", "label", "${dir:/proc/self/root/etc/.//weir/connect:client.properties}", reads},
		{"through a link", "label", "${dir:/usr/lib/ssl/certs/../../weir/connect:client.properties}", reads},
		{"provider", "config.providers", "dir", provider},
		{"provider's class", "config.providers.dir.class", "a.B", provider},
		{"provider of a client", "producer.override.config.providers", "dir", provider},
		{"provider of a converter", "value.converter.config.providers", "dir", provider},
		{"plugin's template", "table.name.format", "${topic}_${date:now:yyyyMMdd}", valid},
		{"provider of the workers", "label", "${vault:secret/shop:password}", valid},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := map[string]string{c.key: c.value}
			for at, set := range map[string]Set{
				"connectors[0]": {Connectors: []Connector{{Name: "c", Class: "a.B", Config: config}}},
				"mirrors[0]":    {Mirrors: []Mirror{{Name: "m", From: Source{Bootstrap: "old:9092"}, Topics: []string{"t"}, Config: config}}},
			} {
				got := fmt.Sprint(set.Validate().Err())
				if !strings.Contains(got, c.want) || c.want != valid && !strings.Contains(got, fmt.Sprintf("%s.config[%q]", at, c.key)) {
					t.Errorf("%s: got %s, want %s", at, got, c.want)
				}
			}
		})
	}
}

func TestValidate_VariablesOutsideConfig(t *testing.T) {
	const reference = "${file:/a:b}"
	for want, set := range map[string]Set{
		`config["config.providers"]`:                {Connectors: []Connector{{Name: "c", Class: "a.B", Secrets: map[string]string{"config.providers": "s"}}}},
		`config["source.cluster.sasl.jaas.config"]`: {Mirrors: []Mirror{{Name: "m", From: Source{Bootstrap: "old:9092", User: reference, Password: "s"}, Topics: []string{"t"}}}},
		`config["groups"]`:                          {Mirrors: []Mirror{{Name: "m", From: Source{Bootstrap: "old:9092"}, Topics: []string{"t"}, Groups: []string{reference}}}},
	} {
		if got := set.Validate(); len(got) != 1 || !strings.HasSuffix(got[0].Path, want) {
			t.Errorf("got %v, want a problem at %s", got, want)
		}
	}
}
