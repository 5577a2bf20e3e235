package topics

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

func (a commands) deleteTopicCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete TOPIC",
		Short: "Delete a topic and all of its records",
		Args:  app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(Names),
	}
	k := app.ConsentFlags(c)
	k.DeclaredFlag(c)
	k.DeleteDataFlag(c, "same as --yes")
	unused := c.Flags().Bool("allow-internal", false, "allow deleting an internal topic of a Connect cluster or mirror that was removed")
	c.RunE = func(c *cobra.Command, args []string) error {
		if name := args[0]; internaltopic.Reserved(name) {
			return exit.Usage(fmt.Errorf("cannot delete internal topic %s", name))
		} else if internaltopic.Is(name) && !*unused {
			return exit.Usage(hint.Wrap(fmt.Errorf("cannot delete internal topic %s", name),
				"keep it, or add --allow-internal if its Connect cluster or mirror was removed permanently (%s)", internaltopic.Manual))
		}
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			return a.deleteTopic(ctx, s, k, args[0])
		})
	}
	return c
}

func (a commands) deleteTopic(ctx context.Context, s *opsconn.Session, k *app.Consent, name string) error {
	remove := (*cluster.Admin).Delete
	if err := s.RequireOnTopic(ctx, name, "Delete"); err != nil { // the deletion starts by unsetting the topic's retention
		if !s.IsKRaft() || !s.HasAllOnCluster(ctx) { // KRaft also accepts Delete on the cluster (ControllerApis.deleteTopics)
			return err
		}
		remove = (*cluster.Admin).DeleteWithSettings // a deny ACL may still apply
	}
	d, err := topic.Describe(ctx, s, name)
	if err != nil {
		return err
	}
	records, bytes := d.Total()
	size := "size unknown"
	if bytes >= 0 {
		size = table.Bytes(bytes) + " across all replicas"
	}
	fmt.Fprintf(a.Console.Out, "delete topic %s: %s, %s, %s\n", name, phrase.Count(len(d.Partitions), "partition"), phrase.Count(int(records), "offset"), size)
	all, problems := d.Deletion()
	if all.Records > 0 {
		problems = append(problems, countUnread(ctx, s, all)...)
	}
	a.warnUnread(all, "the topic's records", problems)
	a.warnOfDependents(ctx, s, name)
	err = a.ConfirmDeclared(k, s.Cluster, name, "if you delete it manually, the next `ops up` recreates it empty; to delete it permanently, set deleteData: "+
		"true on the topic and run `ops up`, then remove the topic from the stack file and run `ops up --yes-delete-data`")
	if err != nil {
		return err
	}
	return a.Change(ctx, k, "delete topic "+name+" and all of its records", func() error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		if err := remove(admin, ctx, name); err != nil {
			return err
		}
		gone := func(ctx context.Context) error {
			view, err := s.View(ctx)
			if err == nil && len(view.Of(name)) > 0 {
				err = fmt.Errorf("topic %s is still in the cluster metadata", name)
			}
			return err
		}
		if err := rollout.Wait(ctx, timeout.Scaled(ctx, topicTimeout), gone, nil); err != nil {
			return err
		}
		_, err = fmt.Fprintf(a.Console.Out, "topic %s deleted\n", name)
		return err
	})
}

// warnOfDependents names the jobs that use a topic, and shows how much of it the backups have.
func (a commands) warnOfDependents(ctx context.Context, s *opsconn.Session, name string) {
	for _, j := range jobsOf(s.Cluster, name) {
		a.Console.Warn(fmt.Sprintf("job %s on %s uses this topic", j.Name, j.Machine))
	}
	for _, note := range components.TopicNotes(ctx, s, []string{name}, nil) {
		a.Console.Note(note)
	}
}

// jobsOf returns the jobs that read or write a topic.
func jobsOf(c inventory.Cluster, topic string) []inventory.Job {
	return slices.DeleteFunc(slices.Clone(c.Jobs), func(j inventory.Job) bool {
		return topic != j.Topic && topic != j.SnapshotTopic && topic != j.DeadLetterTopic
	})
}
