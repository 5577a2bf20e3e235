package provider

import (
	"cmp"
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

// ownership is the part of a topic's state that decides whether a stack may delete it, or expire its records.
type ownership struct {
	Adopted, DeleteData bool
	// TopicID is empty in older states, and before Kafka 2.8.
	TopicID string
}

func (s TopicState) ownership() ownership {
	return ownership{value(s.Adopted), value(s.DeleteData), value(s.TopicID)}
}

func (s *TopicState) setOwnership(o ownership) {
	s.Adopted, s.TopicID = nil, nil
	if o.Adopted {
		s.Adopted = new(true)
	}
	if o.TopicID != "" {
		s.TopicID = &o.TopicID
	}
}

// track records in s whether applying a declaration creates the topic or finds it. before returns the ownership of a topic that is found.
func (s *TopicState) track(ctx context.Context, declared *topics.Topic, before func(cluster.ExistingTopic) ownership) {
	declared.OnCreated = func(id string) { s.setOwnership(ownership{Adopted: value(s.Adopted), TopicID: id}) }
	declared.OnExisting = func(current cluster.ExistingTopic) bool {
		was := before(current)
		was.warnOfClaim(ctx, s.TopicArgs)
		s.setOwnership(was.after(s.TopicArgs))
		return was.Adopted // the edit that claims a topic cannot also expire its records
	}
}

// observe returns the ownership of the topic that now has the name, and warns if that is not the recorded one.
func (o ownership) observe(ctx context.Context, current cluster.ExistingTopic) ownership {
	if o.TopicID != "" && current.ID != "" && o.TopicID != current.ID {
		o.Adopted = true
		recorder.Warn(ctx, fmt.Sprintf("topic %s was recreated outside this stack (its id is %s instead of %s), and is adopted\n%s",
			current.Name, current.ID, o.TopicID, hint.Line("to own it, change deleteData from false to true ("+ownershipManual+")")))
	}
	o.TopicID = cmp.Or(current.ID, o.TopicID)
	return o
}

// after returns the ownership for the next inputs. Turning deleteData on claims the topic.
func (o ownership) after(now TopicArgs) ownership {
	claims := value(now.DeleteData) && !o.DeleteData
	return ownership{o.Adopted && !claims, value(now.DeleteData), o.TopicID}
}

func (o ownership) warnOfClaim(ctx context.Context, now TopicArgs) {
	if o.Adopted && !o.after(now).Adopted {
		recorder.Warn(ctx, "topic "+now.Name+" was adopted; with deleteData, this stack owns it and can delete it, even if another stack declares it")
	}
}

// adopt returns the ownership with which a new resource finds its topic. It warns unless the stack has managed that topic before.
func (t Topic) adopt(ctx context.Context, a TopicArgs, current cluster.ExistingTopic) ownership {
	predecessors, _ := t.env.update.Predecessors(ctx) // without them, the topic is kept
	for _, c := range predecessors {
		if was, err := update.DetailOf[ownership](c); err == nil {
			if was = was.observe(ctx, current); !was.after(a).Adopted {
				return was
			}
		}
	}
	if len(predecessors) == 0 {
		t.warnOfAdoption(ctx, a, current.Topic)
	}
	return ownership{Adopted: true, DeleteData: value(a.DeleteData), TopicID: current.ID}
}

func (t Topic) warnOfAdoption(ctx context.Context, a TopicArgs, current kafka.Topic) {
	changes := "unchanged"
	if parts := kafka.Compare(a.topic().KeepingRestore(current), current).Parts(current.Config); len(parts) > 0 && !t.env.Repair.keepsTopic(a.Name) {
		changes = "with these changes: " + remote.Plain(strings.Join(parts, "; "))
	}
	claim := "change deleteData from false to true"
	if len(a.Brokers) == 0 { // an import needs the provider's own connection
		claim = "use pulumi import, or " + claim
	}
	recorder.Warn(ctx, fmt.Sprintf("topic %s already exists with %s, and is adopted %s\n%s", a.Name, t.records(ctx, a), changes,
		hint.Line("removing it from this stack will keep it; to own it, "+claim+" ("+ownershipManual+")")))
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

// keeps reports whether a topic outlives its resource, and warns if so.
func (t Topic) keeps(ctx context.Context, s TopicState) bool {
	reason := t.retentionReason(s)
	if reason != "" {
		recorder.Warn(ctx, t.keptWarning(ctx, s, reason))
	}
	return reason != ""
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
