package stackfile_test

import (
	"testing"

	"weir/infra/stack/stackfile"
	"weir/provision/kafka"
)

func TestWithMode_EditsInPlace(t *testing.T) {
	for _, c := range []struct{ name, file, want string }{
		{"block style", "config:\n  weir:cluster:\n    kafka:\n      mode: kraft # since May\n      port: 9092\n", "config:\n  weir:cluster:\n    kafka:\n      mode: zookeeper # since May\n      port: 9092\n"},
		{"flow style", "config:\n  weir:cluster:\n    kafka: {mode: kraft, heap: 1g}\n", "config:\n  weir:cluster:\n    kafka: {mode: zookeeper, heap: 1g}\n"},
		{"in quotes", "config:\n  cluster:\n    kafka: {heap: 1g, mode: \"kraft\"}\n", "config:\n  cluster:\n    kafka: {heap: 1g, mode: zookeeper}\n"},
		{"not set", "config:\n  weir:cluster:\n    kafka: {heap: 1g}\n", ""},
		{"in another section", "config:\n  weir:cluster:\n    zookeeper: {mode: kraft}\n", ""},
	} {
		got, err := stackfile.WithMode([]byte(c.file), kafka.ZooKeeper)
		if string(got) != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s: got %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}
