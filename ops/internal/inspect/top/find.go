package top

import (
	"fmt"
	"strings"
	"time"

	"weir/jobs/popularity/view"
	"weir/provision/inventory"
	"weir/provision/message/hint"
)

// Views returns the names of the available rankings, starting with the default one from the article.
func Views() (names []string) {
	for _, v := range view.All(view.Settings{Zone: time.UTC, HalfLife: time.Hour}) {
		names = append(names, v.Name)
	}
	return names
}

// Find returns the calculator with the given name, or the first calculator if name is empty. A calculator is a
// job of the given kind, or any other job that publishes snapshots.
func Find(c inventory.Cluster, kind, name string) (inventory.Job, error) {
	var names []string
	for _, j := range c.Jobs {
		if j.Kind != kind && j.SnapshotTopic == "" {
			continue
		}
		if name == "" || j.Name == name {
			return j, nil
		}
		names = append(names, j.Name)
	}
	if len(names) == 0 {
		return inventory.Job{}, hint.Wrap(fmt.Errorf("cluster %s has no popularity calculator", c.Name),
			"add a job of kind %s to the stack file", kind)
	}
	return inventory.Job{}, fmt.Errorf("unknown calculator %q (available: %s)", name, strings.Join(names, ", "))
}
