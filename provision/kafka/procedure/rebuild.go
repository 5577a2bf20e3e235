package procedure

import (
	"fmt"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
)

// Rebuilds describes the brokers that are throttled or demoted until they have copied their replicas.
type Rebuilds struct {
	Brokers []int32
	// Rate is the cluster-wide throttle in bytes per second, or 0.
	Rate int64
}

func (f Facts) rebuilding(id int32) Unfinished {
	steps := []string{"copy any replicas that are not in sync yet", "restore the broker's leadership"}
	if f.Rebuilds.Rate > 0 {
		steps = []string{
			fmt.Sprintf("%s, throttled to %s/s (%s)", steps[0], phrase.Bytes(f.Rebuilds.Rate), adminapi.FollowerRate),
			"remove the throttle, and " + steps[1],
		}
	}
	command := "`ops repair`"
	if f.Update != nil && !f.Update.Repair {
		command = f.Up
	}
	return Unfinished{Rebuild, fmt.Sprint("rebuild of broker ", id), steps,
		"wait for it; if the command that started it was interrupted, run " + command + " (docs/data.md#throttle-a-rebuild)"}
}
