package connectcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/connect/rest"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// repair is one topic of a mirror, and the means to change it.
type repair struct {
	mirror.Repair
	workers
	m       connector.Mirror
	topic   string
	consent *app.Consent
}

func (a commands) repairCommand(use, short, long string, do func(context.Context, repair) error) *cobra.Command {
	c := &cobra.Command{Use: use + " MIRROR TOPIC", Short: short, Long: long, Args: cobra.ExactArgs(2)}
	k := app.ConsentFlags(c)
	if use == "recopy" {
		k.DeleteDataFlag(c, "same as --yes")
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withWorkers(c.Context(), verifyTimeout, func(ctx context.Context, w workers) error {
			declared, mirrors, err := selectMirrors(ctx, w, args[:1])
			if err != nil {
				return err
			}
			return w.withClusters(ctx, declared, mirrors[0], func(c mirror.Clusters) error {
				r, err := mirror.NewRepair(ctx, mirrors[0], c, args[1])
				if err != nil {
					return err
				}
				return do(ctx, repair{r, w, mirrors[0], args[1], k})
			})
		})
	}
	return c
}

func (a commands) acceptGapCommand() *cobra.Command {
	const long = `Record that a copy may omit the records that the source deleted before they were copied. Neither
cluster has these records. The gap then no longer blocks a cutover or raises an alert.`
	return a.repairCommand("accept-gap", "Keep a copy that has a gap", long, func(ctx context.Context, r repair) error {
		gaps := r.Gaps()
		if len(gaps) == 0 {
			return hint.Wrap(fmt.Errorf("mirror %s has recorded no gap in %s", r.m.Name, r.topic), "a running mirror records a gap within 30 seconds; see `ops mirror status %s`", r.m.Name)
		}
		fmt.Fprintf(a.Console.Out, "%s in the source were deleted before they were copied\n", phrase.List(gaps))
		return a.Change(ctx, r.consent, "accept the gaps in the copy of "+r.topic, func() error {
			if err := r.AcceptGaps(); err != nil {
				return err
			}
			_, err := fmt.Fprintf(a.Console.Out, "gaps in %s accepted\n", r.topic)
			return err
		})
	})
}

func (a commands) recopyCommand() *cobra.Command {
	const long = `Delete the copy of a topic, together with the mirror's offsets, the groups' offsets and their
translations for that topic. The mirror then copies the source's current log. Older records that only
the copy had are lost. The mirror's other topics pause for a few seconds.

The command first reads the whole copy, and refuses a topic that has consumers in this cluster or
records from elsewhere. It cannot recognize such records once the source topic has been recreated.
If it is interrupted, run it again.`
	return a.repairCommand("recopy", "Delete the copy of a topic, and copy it again", long, func(ctx context.Context, r repair) error {
		a.Console.Progress("reading the copy, to find records that the mirror did not write")
		if err := r.CheckRecopy(ctx); err != nil {
			return err
		}
		source, target := r.Offsets()
		fmt.Fprintf(a.Console.Out, "recopy topic %s: %s in this cluster are deleted, including any records that only the copy has, and the source's %d are copied\n", r.topic, phrase.Count(target, "offset"), source)
		return a.Change(ctx, r.consent, "delete the copy of "+r.topic+" and copy it again", func() error {
			if err := r.recopy(ctx); err != nil {
				return hint.Wrap(err, "the mirror may be stopped; run `ops mirror recopy %s %s` again", r.m.Name, r.topic)
			}
			a.KeepOwnership(ctx, r.session, r.topic)
			_, err := fmt.Fprintf(a.Console.Out, "topic %s is being copied again\n", r.topic)
			return err
		})
	})
}

// recopy leaves the connectors stopped after a failure, because they may have a mix of old and new offsets.
func (r repair) recopy(ctx context.Context) error {
	names := (connector.Set{Mirrors: []connector.Mirror{r.m}}).Names()
	for _, name := range names {
		if err := r.setState(ctx, name, rest.Stopped); err != nil {
			return err
		}
	}
	if err := r.replaceCopy(ctx); err != nil {
		return err
	}
	if err := r.Forget(ctx, r.client); err != nil {
		return err
	}
	for _, name := range names {
		state := rest.Running
		if before, _ := r.view.Connector(name); before.State == rest.Paused {
			state = rest.Paused
		}
		if err := r.setState(ctx, name, state); err != nil {
			return err
		}
	}
	return nil
}

// replaceCopy deletes the copy, which also deletes the groups' offsets in it. It creates a declared topic again.
func (r repair) replaceCopy(ctx context.Context) error {
	admin, err := r.session.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	if err := admin.Delete(ctx, r.topic); err != nil {
		return err
	}
	err = rollout.Wait(ctx, timeout.Scaled(ctx, stateTimeout), func(ctx context.Context) error {
		view, err := r.session.View(ctx)
		if err == nil && len(view.Of(r.topic)) > 0 {
			err = fmt.Errorf("topic %s is still in the cluster metadata", r.topic)
		}
		return err
	}, nil)
	declared := r.session.Cluster.Topics
	if i := slices.IndexFunc(declared, func(t inventory.Topic) bool { return t.Name == r.topic }); err == nil && i >= 0 {
		t := kafka.Topic{Name: r.topic, Partitions: declared[i].Partitions, ReplicationFactor: declared[i].ReplicationFactor, Config: declared[i].Config}
		// With ZooKeeper, the name stays taken for a moment after it has left the metadata.
		err = rollout.Wait(ctx, timeout.Scaled(ctx, stateTimeout), func(ctx context.Context) error { return admin.Create(ctx, t) }, nil)
	}
	return err
}
