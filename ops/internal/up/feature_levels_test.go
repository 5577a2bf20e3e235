package up

import (
	"strings"
	"testing"

	"weir/provision/inventory"
	"weir/provision/kafka"
)

func TestLevelsText_ExplainsDowngradeOptions(t *testing.T) {
	k := &inventory.Kafka{Version: "4.4.0", Mode: string(kafka.KRaft)}
	const back = "you can downgrade by setting kafka.version to 3.9.2, 4.0.2, 4.1.2, 4.2.2 or 4.3.2"
	for _, c := range []struct {
		name  string
		level kafka.Level
		may   bool
	}{
		{"just upgraded", kafka.Level{Feature: "metadata.version", Is: 21, Can: 33}, true},
		{"partially finalized", kafka.Level{Feature: "metadata.version", Is: 31, Can: 33}, false},
	} {
		text := levelsText([]kafka.Level{c.level}, k)
		if !strings.Contains(text, c.level.String()) || !strings.Contains(text, "Finalizing is irreversible") || strings.Contains(text, back) != c.may {
			t.Errorf("%s: got %q, want the level, that raised ones cannot be lowered, and %q: %t", c.name, text, back, c.may)
		}
	}
}
