package hdfs

import (
	"slices"
	"testing"
	"time"

	"weir/provision/fleet/progress"
)

func TestView_Work(t *testing.T) {
	const safeMode = "Safe mode is ON. The reported blocks 12 needs additional 30 blocks to reach the threshold 0.9990 of total blocks 43."
	for _, c := range []struct {
		name string
		view View
		want []string
	}{
		{"healthy", View{Blocks: 43}, nil},
		{"waiting for block reports", View{Blocks: 43, SafeMode: safeMode}, []string{"block reports of the DataNodes: 30 blocks left"}},
		{"safe mode was entered manually", View{Blocks: 43, SafeMode: "Safe mode is ON. It was turned on manually."}, nil},
		{"decommissioning", View{Blocks: 43, UnderReplicated: 7}, []string{"replication of HDFS blocks: 7 blocks left"}},
		{"decommissioning a lost DataNode", View{DataNodes: map[string]Node{
			"10.0.0.1": {State: inService, Silent: 100}, "10.0.0.2": {State: "Decommission In Progress", Silent: 100},
		}}, []string{"expiry of the removed DataNode at 10.0.0.2: 530 seconds left"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for _, w := range c.view.work() {
				got = append(got, w.Name+": "+progress.NewMeter(time.Now(), progress.StallTimeout).Figures(w))
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
