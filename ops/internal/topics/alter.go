package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/spf13/cobra"

	stackconfig "weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/topics/topic"
	"weir/provision/kafka"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/data/internaltopic"
)

func (a commands) alterTopicCommand() *cobra.Command {
	var partitions int32
	var set map[string]string
	var unset []string
	c := &cobra.Command{
		Use:   "alter TOPIC",
		Short: "Add partitions to a topic or change its settings",
		Long: `Show the changes and the records that they expire, prompt for confirmation, and alter the topic.

The partition count can only be increased, and increasing it changes which partition a key maps to.
To change the replicas, use ops topic reassign.`,
		Example: `  ops topic alter clicks --partitions 12
  ops topic alter clicks --config retention.ms=3600000 --unset cleanup.policy`,
		Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(Names),
	}
	k := app.ConsentFlags(c)
	k.DeclaredFlag(c)
	k.ExpiryFlag(c)
	c.Flags().Int32Var(&partitions, "partitions", 0, "increase the partition count to this number")
	c.Flags().StringToStringVar(&set, "config", nil, "settings to change, as `name=value` pairs")
	c.Flags().StringSliceVar(&unset, "unset", nil, "settings to reset to their defaults")
	c.RunE = func(c *cobra.Command, args []string) error {
		if partitions == 0 && len(set)+len(unset) == 0 {
			return exit.Usage(errors.New("at least one of --partitions, --config or --unset is required"))
		}
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			return a.alterTopic(ctx, s, k, args[0], partitions, config.Change{Set: set, Unset: unset})
		})
	}
	return c
}

func alter(t *kafka.Topic, partitions int32, change config.Change) {
	t.Config = maps.Clone(t.Config)
	if partitions > 0 {
		t.Partitions = partitions
	}
	maps.Copy(t.Config, change.Set)
	for _, key := range change.Unset {
		delete(t.Config, key)
	}
}

func (a commands) alterTopic(ctx context.Context, s *opsconn.Session, k *app.Consent, name string, partitions int32, settings config.Change) error {
	needs := []string{"DescribeConfigs"}
	if len(settings.Names()) > 0 {
		needs = []string{"AlterConfigs"} // implies the former
	}
	if partitions > 0 {
		needs = append(needs, "Alter")
	}
	if err := s.RequireOnTopic(ctx, name, needs...); err != nil {
		return err
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	current, err := admin.Describe(ctx, name)
	if errors.Is(err, kafka.ErrNoTopic) {
		v, _ := admin.View(ctx) // without a view, the error suggests no similar name
		v.Partial = false       // the topic is not hidden
		return v.NoTopic(name)
	}
	if err != nil {
		return err
	}
	if names := settings.Names(); len(names) > 0 {
		_, err = config.Get(ctx, s, config.Subject{Topic: true, Name: name}, names...)
	}
	if errors.Is(err, config.ErrNoSetting) {
		return exit.Usage(err)
	}
	if err != nil {
		return err
	}
	want := current
	alter(&want, partitions, settings)
	if want.Partitions < current.Partitions {
		return exit.Usage(fmt.Errorf("topic %s has %d partitions, and Kafka does not support reducing the partition count", name, current.Partitions))
	}
	change := kafka.Compare(want, current)
	if err := cmp.Or(internaltopic.CheckGrowth(name, current.Partitions, want.Partitions), internaltopic.CheckSettings(name, nil, change.Set)); err != nil {
		return exit.Usage(err)
	}
	if change.Empty() {
		_, err := fmt.Fprintf(a.Console.Out, "topic %s is already up to date; no changes were made\n", name)
		return err
	}
	if k.DryRun { // otherwise the change itself is rejected
		if err := admin.ValidateSettings(ctx, name, change); err != nil {
			return err
		}
	}
	for _, line := range topic.Differences(want, current) {
		fmt.Fprintln(a.Console.Out, line)
	}
	if change.Partitions > 0 {
		a.Console.Warn(kafka.KeyRemappingWarning)
	}
	a.warnNeedsAll(want, s.Cluster)
	if internaltopic.Is(name) {
		a.warnSmallMessages(change.Set, config.TopicSizeKey)
	}
	for _, j := range jobsOf(s.Cluster, name) {
		if j.Kind == stackconfig.Producer && kafka.Compacts(want.Config["cleanup.policy"]) {
			a.Console.Warn("job " + j.Name + " will fail: it produces records without a key, which a topic with cleanup.policy=compact rejects")
		}
	}
	err = a.ConfirmDeclared(k, s.Cluster, name, "edit the stack file and run `ops up` instead, because the next `ops up` reverts manual changes if it can")
	if err != nil {
		return err
	}
	predict := func() ([]expiry.Expiry, error) {
		if restoresCompaction(name, change) {
			return nil, nil
		}
		return expiry.OfTopic(ctx, admin, current, want.Config, s.Cluster.RequiresConfirmation())
	}
	return a.changeSettings(ctx, k, "alter topic "+name, predict, func() error {
		if err := admin.Change(ctx, name, change); err != nil {
			return err
		}
		if change.Partitions == 0 { // a config change does not require waiting for replicas
			_, err := fmt.Fprintf(a.Console.Out, "topic %s altered\n", name)
			return err
		}
		return a.topicReady(ctx, admin, want, "altered")
	})
}

// restoresCompaction reports whether a change only gives one of Kafka's or weir's own topics the compaction that it was
// created with. Its owner reads only the last record of each key, so nothing that it needs expires.
func restoresCompaction(name string, c kafka.TopicChange) bool {
	return internaltopic.Reserved(name) && len(c.Set) == 1 && len(c.Unset) == 0 && c.Set["cleanup.policy"] == "compact" &&
		internaltopic.CheckPolicy(name, nil) != nil && internaltopic.CheckPolicy(name, c.Set) == nil
}
