package restore_test

import (
	"strings"
	"testing"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/fetch/fetchtest"
)

func TestRestore_HasThePartitionsOfItsTime(t *testing.T) {
	grow := func(f *fixture) {
		f.Topics["orders"].Partitions = append(f.Topics["orders"].Partitions, new(backuptest.Log), new(backuptest.Log))
	}
	write := func(f *fixture) {
		f.Topics["orders"].Partitions[2].Append(fetchtest.Values(0, f.Now.UnixMilli(), "x"), false)
	}
	commit := func(f *fixture) { f.Commit("orders", archive.GroupOffset{Group: "shop", Partition: 3}) }
	checkpoint := func(f *fixture) { f.checkpoints(1) }
	existing := func(f *fixture) { f.target.Create("orders", 2, nil) }
	mark, interrupt := (*fixture).mark, (*fixture).interrupt
	type steps = []func(*fixture)
	for _, c := range []struct {
		name  string
		steps steps
		want  int
	}{
		{"added later", steps{mark, grow, checkpoint}, 2},
		{"used later", steps{mark, grow, write, commit, checkpoint}, 2},
		{"existing topic", steps{mark, grow, write, checkpoint, existing}, 2},
		{"resumed", steps{mark, grow, write, checkpoint, interrupt}, 2},
		{"written before", steps{grow, write, mark, checkpoint}, 4},
		{"committed before", steps{grow, commit, mark, checkpoint}, 4},
		{"resumed with all", steps{grow, write, mark, checkpoint, interrupt}, 4},
		{"in the previous checkpoint", steps{grow, checkpoint, mark, checkpoint}, 4},
		{"newest data", steps{grow, checkpoint}, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			for _, step := range c.steps {
				step(f)
			}
			if got := f.outcome(); !strings.HasPrefix(got, "=a|bc []") {
				t.Fatal(got)
			} else if n := len(f.target.Topics["orders"].Partitions); n != c.want {
				t.Errorf("got %d partitions, want %d: %s", n, c.want, got)
			}
		})
	}
}
