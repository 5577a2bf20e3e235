package recovery

import "testing"

func TestStopped_IncludesNodesThatAreShuttingDown(t *testing.T) {
	c := fakeCluster(t, "4.4.0", fakeNode{end: 50, state: "active"}, fakeNode{end: 50, state: "deactivating"}, fakeNode{end: 50, state: "inactive"})
	if got := c.Stopped(t.Context(), nil); len(got) != 2 || got[0].Machine != "m2" || got[1].Machine != "m3" {
		t.Errorf("got %v, want the nodes on m2 and m3", got)
	}
}
