package simulator

import (
	"context"
	"slices"
)

// maintenance returns `ops maintenance VERB --yes` for the broker with the highest ID, which a removal or a drain also affects.
// If a broker is already in maintenance, it applies to that one.
func maintenance(verb string) command {
	return func(ctx context.Context, r *run) error {
		var machine string
		brokers, current := r.cluster.Kafka.Brokers, r.world.InMaintenance()
		for name, id := range brokers {
			if (len(current) == 0 || id == current[0]) && (machine == "" || id > brokers[machine]) {
				machine = name
			}
		}
		return r.ops(ctx, "maintenance", verb, machine, "--yes")
	}
}

// checkDemotions is called when a command exits. It skips a cluster that is still changing, in which a follower may have joined an
// ISR after the command's last request.
func (r *run) checkDemotions(args []string, err error) {
	enforces := slices.Contains([]string{"up", "repair", "roll", "maintenance"}, args[0]) && !slices.Contains(args, "--dry-run")
	if err == nil && enforces && len(r.world.InMaintenance()) > 0 && (r.settled || r.world.Settled()) {
		r.world.CheckDemotions()
	}
}
