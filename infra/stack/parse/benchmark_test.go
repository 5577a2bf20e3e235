package parse_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

// large returns a config with the given number of machines, and ten topics and one user per machine.
func large(t testing.TB, machines int) config.Config {
	t.Helper()
	var listed, topics, users strings.Builder
	for i := range machines {
		fmt.Fprintf(&listed, "      - {name: m%d, address: 10.0.%d.%d}\n", i, i/200, i%200+1)
		fmt.Fprintf(&users, "      u%d: {write: [", i)
		for j := range 10 {
			fmt.Fprintf(&topics, "      - {name: events-of-team-%d-%d}\n", i, j)
			fmt.Fprintf(&users, "events-of-team-%d-%d, ", i, j)
		}
		users.WriteString("]}\n")
	}
	config, err := parse.File(parsetest.Source("large"), []byte("config:\n  weir:cluster:\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n    monitoring: {}\n"+
		"    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, controllers: {m0: 3001, m1: 3002, m2: 3003}}\n"+
		"    machines:\n"+listed.String()+"    topics:\n"+topics.String()+"    users:\n"+users.String()))
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// BenchmarkLarge measures the work that ops does before it contacts any machine, which adds directly to command
// latency.
func BenchmarkLarge(b *testing.B) {
	for _, machines := range []int{50, 200} {
		config := large(b, machines)
		b.Run(fmt.Sprintf("subjects/%d", machines), func(b *testing.B) {
			for b.Loop() {
				if _, err := catalog.Subjects(config, "/project"); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprintf("warnings/%d", machines), func(b *testing.B) {
			for b.Loop() {
				catalog.Warnings(config)
			}
		})
	}
}
