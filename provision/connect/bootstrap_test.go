package connect

import (
	"strings"
	"testing"
)

func TestBootstrap(t *testing.T) {
	for _, c := range []struct{ name, previous, brokers, want string }{
		{"new workers", "", "a b c d", "a b c d"},
		{"added broker", "a b c", "a b c d", "a b c"},
		{"reordered brokers", "a b", "b a", "a b"},
		{"removed broker that is not listed", "a b c", "a b c e", "a b c"},
		{"removed bootstrap server", "a b c d", "a b c e", "a b c e"},
		{"too few for a failure", "a b", "a b c", "a b c"},
		{"new port", "a:1", "a:2", "a:2"},
	} {
		if got := strings.Join(Bootstrap(strings.Fields(c.previous), strings.Fields(c.brokers)), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
