package loss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// refuse returns a permanent error that names the partitions that would be lost, what their other replicas
// hold, and how to proceed. It returns nil if lost is empty.
func (c Check) refuse(ctx context.Context, lost []loss) error {
	lost = slices.Clone(lost)
	isOnlyReplica := func(l loss) bool { return l.onlyReplica }
	copied := slices.DeleteFunc(slices.Clone(lost), isOnlyReplica)
	lost = append(copied, slices.DeleteFunc(lost, func(l loss) bool { return !l.onlyReplica })...) // suggest an election before --accept-data-loss
	for _, l := range lost {                                                                       // suggest a single --accept-data-loss command for all topics
		if l.onlyReplica && !l.serves {
			c.AcceptDataLoss = append(slices.Clip(c.AcceptDataLoss), l.Topic)
		}
	}
	var steps []string // joined into one message, because their order matters
	for len(lost) > 0 {
		first := lost[0]
		like := func(l loss) bool { return l.broker == first.broker && l.onlyReplica == first.onlyReplica }
		other := func(l loss) bool { return !like(l) }
		steps = append(steps, c.refusal(ctx, slices.DeleteFunc(slices.Clone(lost), other)).Error())
		lost = slices.DeleteFunc(slices.Clone(lost), like)
	}
	if len(steps) == 0 {
		return nil
	}
	return backoff.Permanent(errors.New(strings.Join(steps, "; after that: ")))
}

// refusal returns the error for one broker and a group of partitions that share the same remedy.
func (c Check) refusal(ctx context.Context, lost []loss) error {
	first, held, start := lost[0], map[string]string{}, ""
	if !first.onlyReplica {
		var unreachable []int32
		held, unreachable = c.describeReplicas(ctx, lost[:min(phrase.ListLimit, len(lost))])
		start = c.startFirst(ctx, unreachable)
	}
	var names []string
	for _, l := range lost {
		name := l.String()
		if held[name] != "" {
			name += " (" + held[name] + ")"
		}
		names = append(names, name)
	}
	text := phrase.List(names)
	why := "there is no other in-sync replica of"
	if first.onlyReplica {
		why = "there is no other replica of"
	}
	return fmt.Errorf("broker %d would start on %s without its data, and %s %s; %s", first.broker, first.start.Machine, why, text, start+c.remedy(lost))
}

// startFirst returns a hint to start the declared brokers that did not report their replicas, unless their disks have no replicas.
func (c Check) startFirst(ctx context.Context, unreachable []int32) string {
	text := ""
	for _, id := range unreachable {
		if machine, declared := c.machineOf(id); declared && !c.knownEmpty(ctx, machine) {
			text += fmt.Sprintf("first start broker %d, which may have more records, with `ops exec%s --machine %s --root -- systemctl start %s`; then ", id, c.Option(), machine, kafka.Unit)
		}
	}
	return text
}

func (c Check) knownEmpty(ctx context.Context, machine string) bool {
	disk := c.Disks[machine]
	if disk.Machine == nil {
		return false
	}
	held, err := disk.Partitions(ctx)
	delete(held.Kept, "__cluster_metadata-0")
	return err == nil && len(held.Kept)+len(held.OnRemovedDisks) == 0
}

// machineOf returns the machine of a declared broker.
func (c Check) machineOf(id int32) (machine string, declared bool) {
	for machine, broker := range c.Brokers {
		if broker == id {
			return machine, true
		}
	}
	return "", false
}

// describeReplicas describes what the other replicas of each partition hold. unreachable lists the brokers that
// did not respond.
func (c Check) describeReplicas(ctx context.Context, lost []loss) (texts map[string]string, unreachable []int32) {
	var partitions []cluster.Partition
	for _, l := range lost {
		partitions = append(partitions, l.Partition)
	}
	held, failed := c.Admin.ReplicaLogs(ctx, partitions)
	texts = map[string]string{}
	for _, l := range lost {
		var all []string
		for _, id := range l.Replicas {
			switch copy, known := held[l.String()][id]; {
			case id == l.broker:
			case known:
				all = append(all, fmt.Sprintf("broker %d has %s", id, phrase.Count(copy.Records(), "record")))
			default:
				all = append(all, fmt.Sprintf("broker %d could not be checked: %v", id, failed[id]))
				unreachable = append(unreachable, id)
			}
		}
		texts[l.String()] = strings.Join(all, ", ")
	}
	slices.Sort(unreachable)
	return texts, slices.Compact(unreachable)
}

// Option returns the --stack flag for suggested commands, or "" if the stack is unknown.
func (c Check) Option() string {
	if c.Stack == "" {
		return ""
	}
	return " --stack " + c.Stack
}

// remedy returns the hint for partitions whose records only one broker has.
func (c Check) remedy(lost []loss) string {
	var names []string
	for _, l := range lost {
		names = append(names, l.Topic)
	}
	first, topics := lost[0], strings.Join(unique(names), " ")
	stack, put := c.Option(), "restore the broker's data"
	if d := c.Disks[first.start.Machine]; len(d.PreviousDirs) > 0 && !slices.Equal(d.PreviousDirs, d.Dirs()) {
		put += " (everything that was in " + strings.Join(d.PreviousDirs, " and ") + ")"
	}
	switch {
	case first.onlyReplica && first.serves:
		text := c.manualMoveHint(first.start.Machine)
		if len(c.Brokers) > 1 {
			text = fmt.Sprintf("add a second replica first with `ops topic reassign %s --replication-factor 2%s`, or %s", topics, stack, text)
		}
		return text
	case first.onlyReplica:
		return fmt.Sprintf("%s, or accept the loss of these records with `ops up --accept-data-loss %s%s`", put, strings.Join(unique(c.AcceptDataLoss), ","), stack)
	case first.serves:
		return "start the other replicas and wait for them to rejoin the ISR, then try again"
	case !c.Admin.Version().Features.Has(kafka.ElectLeaders):
		return fmt.Sprintf("%s, or elect an out-of-sync replica and lose the records it is missing: set unclean.leader.election.enable=true "+
			"for %s with `kafka-topics.sh --alter`, restart a broker that has a replica, then revert the setting", put, topics)
	}
	return fmt.Sprintf("%s, or elect an out-of-sync replica and lose the records it is missing with `ops topic elect --unclean %s%s`, then try again", put, topics, stack)
}

// manualMoveHint returns instructions for manually moving data that has no second replica.
func (c Check) manualMoveHint(machine string) string {
	d := c.Disks[machine]
	switch {
	case len(d.PreviousDirs) == 0 || d.PreviousDirs[0] == d.Dir:
		return "copy the broker's data to " + d.Dir + " on " + machine + " while it is stopped"
	case len(d.PreviousDirs) > 1:
		return fmt.Sprintf("add %s to kafka.dataDirs after %s, run `ops up%s`, drain the old directories with `ops disk balance --empty %s%[3]s`, then remove them from the list",
			d.Dir, strings.Join(d.PreviousDirs, " and "), c.Option(), strings.Join(d.PreviousDirs, ","))
	}
	return fmt.Sprintf("copy the data manually to %s, which must be empty, by running this as root on %s: systemctl stop %s && mkdir -p %s && cp -a %s/. %s/",
		d.Dir, machine, kafka.Unit, d.Dir, d.PreviousDirs[0], d.Dir)
}

// unique returns the names sorted and without duplicates.
func unique(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}
