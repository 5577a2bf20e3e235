// Package orphan finds the topics whose replicas are on the brokers' disks although ZooKeeper has lost their znodes,
// and restores those.
//
// The brokers keep serving such a topic until they restart. A new topic with its name gets another id, for which the brokers
// reject the old directories. In KRaft mode, a broker renames such directories itself.
//
// This package is not part of weir's public API.
package orphan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// Topic is an orphaned topic.
type Topic struct {
	Name string
	// replicas lists the orphaned directories. newID is the id of a topic that has been created over them, if any.
	replicas []replica
	newID    string
	// served holds the partitions in the brokers' metadata.
	served  []cluster.Partition
	listing listing
}

// Served reports whether the brokers list the topic. Otherwise, they have restarted since the loss, or the directories remain
// from a deleted topic, and a restart changes nothing.
func (t Topic) Served() bool { return len(t.served) > 0 }

// Machines returns the machines that have its directories.
func (t Topic) Machines() (all []string) {
	for _, r := range t.replicas {
		all = append(all, r.machine)
	}
	return slices.Compact(all)
}

func (t Topic) String() string {
	if t.newID != "" {
		return fmt.Sprintf("topic %s has the id %s in ZooKeeper, but %s in its directories on %s", t.Name, t.newID, t.replicas[0].topicID, phrase.List(t.Machines()))
	}
	return fmt.Sprintf("topic %s is missing from ZooKeeper, but has directories on %s", t.Name, phrase.List(t.Machines()))
}

// Err returns the description as an error, with the fixes as hints.
func (t Topic) Err() error {
	err := errors.New(t.String())
	for _, fix := range t.Fixes() {
		err = hint.Wrap(err, "%s", fix)
	}
	return err
}

// Result is the result of [Find].
type Result struct {
	Topics []Topic
	// Ensemble lists the addresses in the brokers' zookeeper.connect.
	Ensemble []string
	// Loss is nil unless ZooKeeper has lost all its data. Only [Find] sets it.
	Loss *Loss

	listing listing
}

// Find compares ZooKeeper with the disks of the client's machines. If a machine cannot be read, it returns the others' topics and an
// error. It finds none once a KRaft controller is active, which updates ZooKeeper only asynchronously.
//
// Kafka creates a topic's znode before its directories, and renames them before it deletes the znode. A directory that is listed both
// before and after its znode is found missing therefore belongs to no creation or deletion in progress.
func Find(ctx context.Context, admin *cluster.Admin) (Result, error) {
	first := list(ctx, admin)
	loss, unknown := first.loss(ctx) // before any request to the brokers, which can hang without their ensemble
	if loss != nil {                 // the brokers cannot run, which explains any error
		return Result{Ensemble: first.ensemble.ZooKeeper, Loss: loss, listing: first}, nil
	}
	r, err := first.confirm(ctx, admin)
	return r, cmp.Or(err, unknown)
}

// FindWith is like [Find], and passes [Result.Ensemble] to a function before it queries that ensemble.
func FindWith(ctx context.Context, admin *cluster.Admin, onEnsemble func(addresses []string)) (Result, error) {
	first := list(ctx, admin)
	onEnsemble(first.ensemble.ZooKeeper)
	return first.confirm(ctx, admin)
}

// confirm returns the orphaned topics that a second listing also has.
func (l listing) confirm(ctx context.Context, admin *cluster.Admin) (Result, error) {
	r := Result{Ensemble: l.ensemble.ZooKeeper, listing: l}
	suspects, err := l.orphans(ctx)
	if err != nil || len(suspects) == 0 {
		return r, cmp.Or(err, l.err)
	}
	second := list(ctx, admin)
	confirmed, err := second.orphans(ctx)
	if err != nil {
		return r, err
	}
	v, err := admin.View(ctx)
	served := v.ByTopic()
	for _, name := range slices.Sorted(maps.Keys(confirmed)) {
		if t, was := confirmed[name], suspects[name]; was.Name != "" && was.replicas[0].topicID == t.replicas[0].topicID {
			t.served = served[name]
			r.Topics = append(r.Topics, t)
		}
	}
	return r, cmp.Or(err, second.err)
}

func (l listing) orphans(ctx context.Context) (map[string]Topic, error) {
	if len(l.byTopic) == 0 || len(l.ensemble.ZooKeeper) == 0 {
		return nil, nil
	}
	stored, err := l.ensemble.Assignments(ctx, slices.Sorted(maps.Keys(l.byTopic)))
	if errors.Is(err, registry.ErrMigrating) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	all := map[string]Topic{}
	for name, replicas := range l.byTopic {
		a, exists := stored[name]
		if exists {
			replicas = rejected(replicas, a)
		}
		if len(replicas) > 0 {
			all[name] = Topic{Name: name, replicas: replicas, newID: validID.FindString(a.TopicID), listing: l}
		}
	}
	return all, nil
}

// rejected returns the replicas that have another topic id, if a partition has no other. A single one only leaves the ISR.
func rejected(all []replica, a registry.Assignment) []replica {
	foreign := slices.DeleteFunc(slices.Clone(all), func(r replica) bool { return a.TopicID == "" || r.topicID == "" || r.topicID == a.TopicID })
	count := map[int32]int{}
	for _, r := range foreign {
		if assigned := a.Partitions[r.partition]; slices.Contains(assigned, r.broker) {
			if count[r.partition]++; count[r.partition] == len(assigned) {
				return foreign
			}
		}
	}
	return nil
}

// CheckCreate returns an error if a topic would be created over orphaned directories. It skips unreachable machines.
func CheckCreate(ctx context.Context, admin *cluster.Admin, name string) error {
	if !admin.Machines().HadDirectories(name, func() []string { return slices.Collect(maps.Keys(list(ctx, admin).byTopic)) }) {
		return nil
	}
	if _, err := admin.Describe(ctx, name); err == nil {
		return nil
	} else if !errors.Is(err, kafka.ErrNoTopic) {
		return err
	}
	found, err := Find(ctx, admin)
	if found.Loss != nil {
		err = found.Loss.Err()
	} else if i := slices.IndexFunc(found.Topics, func(t Topic) bool { return t.Name == name }); i >= 0 {
		err = found.Topics[i].Err()
	} else if errors.As(err, new(*remote.ConnectError)) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot create the topic: %w", err)
	}
	return nil
}
