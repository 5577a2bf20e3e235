package group

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
)

func TestWriteLag_SortsByLag(t *testing.T) {
	all := []Description{
		{Name: "idle", Partitions: []Partition{{Topic: "t", ID: 0, Committed: 9, Latest: 9}}},
		{Name: "slow", Lag: 7, Problems: []string{"no leader"}, Partitions: []Partition{
			{Topic: "t", ID: 0, Committed: 8, Latest: 9, Lag: 1}, {Topic: "t", ID: 1, Committed: 3, Latest: 9, Lag: 6},
			{Topic: "t", ID: 2, Committed: 4, Latest: -1, Error: "no leader"},
		}},
	}
	var out strings.Builder
	if err := WriteLag(&out, all, table.Style{}); err != nil {
		t.Fatal(err)
	}
	want := `GROUP  PARTITION  COMMITTED  END  LAG         CONSUMER
slow   total (3)  -          -    at least 7  -
slow   t-2        4          -    -           no leader
slow   t-1        3          9    6           -
slow   t-0        8          9    1           -
idle   t-0        9          9    0           -
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}
