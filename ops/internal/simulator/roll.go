package simulator

import (
	"context"
	"errors"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/connection"
	"weir/ops/internal/machines/roll"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/kafka/procedure"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/runlog"
)

// open connects to the cluster of the last finished update, as every command except up does.
func (r *run) open(ctx context.Context) (*connection.Session, error) {
	return connection.Open(ctx, r.cluster, r.network())
}

func (r *run) network() connection.Options {
	return connection.Options{
		Direct: r.world,
		Connect: func(ctx context.Context, h remote.Host) (connection.Connection, error) {
			return r.world.On(h), r.world.Connect(ctx, h)
		},
	}
}

// unfinished observes the unfinished procedures.
func (r *run) unfinished(ctx context.Context, s *connection.Session) procedure.Observation {
	f := procedure.Facts{Applied: r.cluster, Update: r.resource.state().Attempt(false)}
	app.QueryFacts(ctx, s, &f)
	return procedure.Observe(f)
}

// rollingRestart is `ops roll --yes`, with --controllers if there are any. It never resumes an earlier run.
func rollingRestart(ctx context.Context, r *run) error {
	return r.roll(ctx, roll.Options{Controllers: r.cluster.Kafka.Controllers != nil}, nil, func(roll.Plan) {}, func(runlog.Roll) {})
}

// roll is `ops roll --yes` after the given earlier runs. It passes its plan to show, and the entries of its run log to log.
func (r *run) roll(ctx context.Context, options roll.Options, earlier []runlog.Run, show func(roll.Plan), log func(runlog.Roll)) error {
	s, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	brokers, err := roll.NewBrokers(s, false, func(machine string, f health.Findings) { r.warn(machine + ": " + f.Err().Error()) })
	if err != nil {
		return err
	}
	defer brokers.Close()
	plan, err := roll.Prepare(ctx, s, brokers, options, earlier, time.Now())
	if err != nil {
		return err
	}
	if plan.Consult(r.unfinished(ctx, s)); plan.Blocker() != "" {
		return errors.New("nothing was restarted: " + plan.Blocker())
	}
	show(plan)
	return roll.Run(ctx, &fleet.Fleet{Pool: r.world, Holder: "the simulator"}, s, plan, options,
		roll.Observers{Started: log, Step: func(machine.Event) {}, Gate: func(rollout.Event) {}})
}
