package up

import (
	"context"
	"errors"
	"fmt"

	"weir/ops/internal/machines"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// rebuildBefore precedes the update, which would refuse to restart a broker while a replica is damaged. It also runs while another update is
// unfinished, which could otherwise never finish. A refusal only warns, because the update may restore files that the rebuild needs.
func (r *repairRun) rebuildBefore(ctx context.Context) error {
	if r.flags.certificates || r.LastUnfinished() == "down" {
		return nil
	}
	s, err := r.Session(ctx)
	if err != nil { // the plan reports the same error
		return ctx.Err()
	}
	defer s.Close()
	if err = r.rebuild(true).Run(ctx, s); !errors.Is(err, safety.ErrUnsafe) {
		return err
	}
	r.Console.Warn(hint.Message(err))
	return nil
}

// rebuildReplicas covers the replicas that had to wait for the update.
func (r *repairRun) rebuildReplicas(ctx context.Context) error {
	if r.flags.certificates {
		return nil
	}
	s, err := r.Session(ctx)
	if err != nil {
		return r.warnIfFailed(ctx, err, "the replicas were not compared with their leaders; to check them, run `ops verify`")
	}
	defer s.Close()
	return r.rebuild(false).Run(ctx, s)
}

func (r *repairRun) rebuild(early bool) machines.Rebuild {
	return machines.Rebuild{App: r.App, Consent: r.flags.Consent, Early: early, Done: func(machine string, replicas int) {
		r.repairedDirectly = true
		fmt.Fprintf(r.Console.Out, "kafka on %s: rebuilt %s\n", machine, phrase.Count(replicas, "replica"))
	}}
}
