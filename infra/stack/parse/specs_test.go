package parse_test

import (
	"strings"
	"testing"

	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

func TestParseFile_ReportsPathOfDuplicateNodeID(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, BROKERS}
`
	for _, c := range []struct{ name, brokers, want string }{
		{"unique ids", "brokers: {a: 1, b: 2}, controllers: {b: 3002}", ""},
		{"a controller with the id of a broker", "brokers: {a: 1, b: 2}, controllers: {b: 1}", "kafka.controllers.b: invalid node id 1: already used by the broker on a"},
		{"duplicate id on a later controller", "brokers: {a: 1}, controllers: {b: 3002, c: 1}", "kafka.controllers.c: invalid node id 1: already used by the broker on a"},
	} {
		_, err := parse.File(parsetest.Source("demo"), []byte(strings.Replace(file, "BROKERS", c.brokers, 1)))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}
