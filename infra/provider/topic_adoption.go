package provider

import (
	"context"
	"fmt"
	"strings"

	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/topics"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// ownershipManual is the section that explains which stack deletes a topic.
const ownershipManual = "docs/pulumi.md#adopt-or-move-a-topic"

// ownership is the part of a topic's state that decides whether a stack may delete it.
type ownership struct{ Adopted, DeleteData bool }

func (s TopicState) ownership() ownership { return ownership{value(s.Adopted), value(s.DeleteData)} }

// adoptedAfter returns [TopicState.Adopted] for the next inputs. Turning deleteData on claims the topic.
func (o ownership) adoptedAfter(ctx context.Context, now TopicArgs) *bool {
	if !o.Adopted {
		return nil
	}
	if value(now.DeleteData) && !o.DeleteData {
		recorder.Warn(ctx, "topic "+now.Name+" was adopted; with deleteData, this stack owns it and can delete it, even if another stack declares it")
		return nil
	}
	return new(true)
}

// adopt returns [TopicState.Adopted] for a new resource whose topic exists. It warns unless the stack has managed that topic before.
func (t Topic) adopt(ctx context.Context, a TopicArgs, current kafka.Topic) *bool {
	predecessors, _ := t.env.update.Predecessors(ctx) // without them, the topic is kept
	for _, c := range predecessors {
		if was, err := update.DetailOf[ownership](c); err == nil && was.adoptedAfter(ctx, a) == nil {
			return nil
		}
	}
	if len(predecessors) > 0 {
		return new(true)
	}
	changes := "unchanged"
	if parts := kafka.Compare(a.topic().KeepingRestore(current), current).Parts(current.Config); len(parts) > 0 && !t.env.Repair.keepsTopic(a.Name) {
		changes = "with these changes: " + remote.Plain(strings.Join(parts, "; "))
	}
	recorder.Warn(ctx, fmt.Sprintf("topic %s already exists with %s, and is adopted %s\n%s", a.Name, t.records(ctx, a), changes,
		hint.Line("removing it from this stack will keep it; to own it, use pulumi import, or change deleteData from false to true ("+ownershipManual+")")))
	return new(true)
}

// records describes the number of records in a topic.
func (t Topic) records(ctx context.Context, a TopicArgs) string {
	a.Brokers, _ = t.env.existingBrokers(a.Brokers)
	return t.env.records(ctx, a.Name, func(e *Env) (*cluster.Admin, error) { return a.admin(ctx, e) })
}

func (e *Env) records(ctx context.Context, topic string, connect func(*Env) (*cluster.Admin, error)) string {
	e.update.Counting.Lock()
	defer e.update.Counting.Unlock()
	if admin, err := connect(e); err == nil {
		if n, known := topics.CountRecords(ctx, admin, topic); known {
			return phrase.Count(int(n), "record")
		}
	}
	return "an unknown number of records"
}

// keptWarning describes a topic that outlives its resource, and how to delete it with the same credentials.
func (t Topic) keptWarning(ctx context.Context, s TopicState, reason string) string {
	command := "`ops topic delete " + s.Name + "`"
	if len(s.Brokers) == 0 {
		command = fmt.Sprintf("`ops topic delete %s%s`", s.Name, t.env.client.flags(recorder.From(ctx).Stack()))
	}
	switch {
	case value(s.Adopted):
		return fmt.Sprintf("topic %s is kept with its records, because %s\n%s", s.Name, reason,
			hint.Line("check that no other stack or application uses it; "+command+" then deletes it"))
	case len(s.Brokers) == 0:
		return fmt.Sprintf("topic %s and its records stay in the cluster, because %s", s.Name, reason)
	}
	return fmt.Sprintf("topic %s is no longer declared but was not deleted, because %s; add it back to the stack "+
		"file to manage it again, or delete it and its records with %s", s.Name, reason, command)
}
