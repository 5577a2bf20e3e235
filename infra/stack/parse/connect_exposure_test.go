package parse_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

// A deployed stack may have these settings, so they must parse.
func TestConnect_ExposedSecretsAreUnsafe(t *testing.T) {
	const (
		connector = `connectors: [{name: c, class: X, %s}]`
		mirror    = `mirrors: [{name: m, topics: [t], from: {bootstrap: "old:9092", user: u, password: old%s}}]`
	)
	for section, want := range map[string]string{
		fmt.Sprintf(connector, "config: {db.password: made-up}"): `connect.connectors[0].config["db.password"]`,
		fmt.Sprintf(connector, "secrets: {db.password: db}"):     "",
		fmt.Sprintf(mirror, ""):                                  "connect.mirrors[0].from.tls",
		fmt.Sprintf(mirror, ", tls: false"):                      "",
		fmt.Sprintf(mirror, ", tls: true"):                       "",
	} {
		src := parsetest.Source("test")
		src.Cluster = fmt.Appendf(nil, `{machines: [{name: a, address: 10.0.0.1}], connect: {%s},
ssh: {agent: true, insecureIgnoreHostKey: true}, kafka: {mode: kraft, version: 4.4.0, allowAnonymous: true}}`, section)
		config, err := parse.Cluster(src)
		if err != nil {
			t.Fatalf("%s: %v", section, err)
		}
		var paths []string
		for _, p := range catalog.Unsafe(config) {
			paths = append(paths, p.Path)
		}
		if strings.Join(paths, " ") != want || strings.Contains(fmt.Sprint(catalog.Unsafe(config)), "made-up") {
			t.Errorf("%s: got %v, want a problem at %q without the password", section, catalog.Unsafe(config), want)
		}
	}
}
