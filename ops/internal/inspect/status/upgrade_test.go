package status

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure"
)

func TestWriteTable_UnfinishedUpgradeIsNotAWrongVersion(t *testing.T) {
	for kind, blamed := range map[procedure.Kind]bool{procedure.Upgrade: false, procedure.RollingRestart: true} {
		s := Status{
			Kafka:         &Kafka{Version: "4.3.2"},
			WrongVersions: []string{"weir-kafka.service on k2 runs Kafka 4.4.0"},
			Unfinished:    []procedure.Unfinished{{Kind: kind, Name: string(kind)}},
		}
		var out strings.Builder
		if err := WriteTable(&out, s, table.Style{}); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(out.String(), "the declared version is 4.3.2"); got != blamed {
			t.Errorf("during %s: got %q, want the declared version blamed: %t", kind, out.String(), blamed)
		}
	}
}
