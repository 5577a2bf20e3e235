package status

import (
	"bytes"
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
)

func TestWriteTable_ShowsUnfinalizedFeatureLevels(t *testing.T) {
	for _, c := range []struct {
		name   string
		behind []kafka.Level
		named  bool
	}{{"finalized", nil, false}, {"not finalized", []kafka.Level{{Feature: "metadata.version", Is: 21, Can: 33}}, true}} {
		var out bytes.Buffer
		if err := WriteTable(&out, Status{Cluster: "c", Kafka: &Kafka{Version: "4.4.0", Behind: c.behind}}, table.Style{}); err != nil {
			t.Fatal(err)
		}
		if named := strings.Contains(out.String(), "metadata.version 21 of 33; to finalize them (irreversible), set raiseLevels: true or run `ops up --yes-finalize`"); named != c.named {
			t.Errorf("%s: the levels are named: %t, want %t, in\n%s", c.name, named, c.named, out.String())
		}
	}
}
