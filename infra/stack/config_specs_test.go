package stack_test

import (
	"strings"
	"testing"

	"weir/infra/stack"
)

func TestParseFile_ReportsPathOfDuplicateNodeID(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, BROKERS}
`
	for _, c := range []struct{ name, brokers, want string }{
		{"free ids", "brokers: {a: 1, b: 2}, controllers: {b: 3002}", ""},
		{"a controller with the id of a broker", "brokers: {a: 1, b: 2}, controllers: {b: 1}", "kafka.controllers.b: 1 is not free (broker on a)"},
		{"one behind others", "brokers: {a: 1}, controllers: {b: 3002, c: 1}", "kafka.controllers.c: 1 is not free (broker on a)"},
	} {
		_, err := stack.ParseFile(source("demo"), []byte(strings.Replace(file, "BROKERS", c.brokers, 1)))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}
