package snapshot

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"weir/jobs/behavior"
)

// The example consumer in docs/examples is an independent implementation based only on the documented format.
func TestExampleConsumer_SumsPublishedTotals(t *testing.T) {
	var lines bytes.Buffer
	emit := func(state string, partition int32, page string, clicks, likes int64, stay uint64) {
		p := Page{State: state, Epoch: 1, Next: 9, Sums: behavior.Sums{N: 1, Clicks: clicks, StayNano: behavior.Uint128{Lo: stay}, Like: likes}}
		value, err := p.Encode()
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&lines, "%s\t%s\n", PageKey(partition, page), value)
	}
	emit("1", 0, "of an earlier state", 99, 0, 0)
	emit("2", 0, "a/b|热", 1, 0, 0)
	emit("2", 0, "a/b|热", 4, -1, 1_500_000_001) // the last message for a key wins
	emit("2", 1, "a/b|热", 1, 0, 0)              // totals are summed across partitions
	emit("2", 2, "deleted", 50, 0, 0)
	fmt.Fprintf(&lines, "%s\tnull\n%s\t{\"state\":\"2\"}\n%s\t{}\n", PageKey(2, "deleted"), MarkerKey(2), TopKey)
	for i := range 12 {
		emit("2", 0, fmt.Sprintf("page%02d", i), 1, 0, 0)
	}
	reader := exec.CommandContext(t.Context(), "python3", "../../../docs/examples/popular.py")
	reader.Stdin = &lines
	out, err := reader.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	got := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(got) != 10 || got[0] != "(a/b|热,4.2000000008)" || got[1] != "(page00,0.8)" || got[9] != "(page08,0.8)" {
		t.Errorf("got\n%s", out)
	}
}
