// Package reset returns a test cluster to the state in which it started, through Kafka's API.
//
// It deletes Kafka's internal topics too. That removes all groups, offsets and transactions, which no other request can
// do: a killed client's group cannot be deleted until its session has expired, and a transactional ID never can.
package reset

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// limit bounds a reset, which usually takes a fraction of a second. After that long, a new cluster is quicker.
	limit = 15 * time.Second
	// poll is the interval between observations while the brokers apply a change.
	poll = 5 * time.Millisecond
	// maxNamed limits the differences in an error.
	maxNamed = 3
)

// baseline is the state of a new cluster.
type baseline struct {
	Views map[int32]view
	// Passwords holds the declared credentials, because no request shows whether one has changed.
	Passwords []password
}

// Unsupported returns the reason why a Kafka version cannot be reset, or "".
func Unsupported(version string) string {
	switch v := kafka.VersionOrDefault(version); {
	case !v.Negotiates:
		return "Kafka 0.8 has no admin API"
	case v.Series == "4.0":
		return "Kafka 4.0 cannot list the settings of groups"
	}
	return ""
}

// Record returns the state of a cluster that no client has used, in the format that [Restore] accepts. passwords holds
// each user's password.
func Record(ctx context.Context, s *opsconn.Session, passwords map[string]string) ([]byte, error) {
	ctx, cancel := timeout.Limit(ctx, limit)
	defer cancel()
	c := newCluster(s)
	var b baseline
	err := c.awaitEarlierChanges(ctx)
	if err == nil {
		err = c.removeMarker(ctx)
	}
	for err == nil {
		if b.Views, err = c.observe(ctx, nil); err != nil || isSettled(b.Views) {
			break
		}
		err = timeout.Pause(ctx, poll)
	}
	if err != nil {
		return nil, err
	}
	if b.Passwords, err = hashPasswords(b.Views[c.ids[0]].Users, passwords); err != nil {
		return nil, err
	}
	var encoded bytes.Buffer
	err = gob.NewEncoder(&encoded).Encode(b)
	return encoded.Bytes(), err
}

// Restore returns once every broker shows the recorded state. After an error, the cluster must be replaced.
func Restore(ctx context.Context, s *opsconn.Session, recorded []byte) error {
	var want baseline
	if err := gob.NewDecoder(bytes.NewReader(recorded)).Decode(&want); err != nil {
		return fmt.Errorf("read its first state: %w", err)
	}
	ctx, cancel := timeout.Limit(ctx, limit)
	defer cancel()
	c := newCluster(s)
	if err := c.setPasswords(ctx, want.Passwords); err != nil {
		return err
	}
	if err := c.awaitEarlierChanges(ctx); err != nil {
		return err
	}
	got, err := c.observe(ctx, want.Views)
	if err != nil {
		return err
	}
	if lasting := union(want.Views, got, view.lastingChanges); len(lasting) > 0 {
		return errors.New("an earlier run has changed " + phrase.JoinTruncated(lasting, maxNamed))
	}
	if err := c.revert(ctx, want.Views, got); err != nil {
		return err
	}
	return c.await(ctx, want.Views)
}

// await polls until the brokers match their first views.
func (c cluster) await(ctx context.Context, want map[int32]view) error {
	var remaining []string
	for {
		got, err := c.observe(ctx, want)
		if err == nil {
			if remaining = union(want, got, view.changes); len(remaining) == 0 {
				return nil
			}
			err = timeout.Pause(ctx, poll)
		}
		if err != nil && len(remaining) > 0 {
			return fmt.Errorf("cannot reset %s: %w", phrase.JoinTruncated(remaining, maxNamed), err)
		} else if err != nil {
			return err
		}
	}
}

// union returns the sorted results of a comparison on all brokers.
func union(want, got map[int32]view, compare func(want, got view) []string) []string {
	var all []string
	for id := range want {
		all = append(all, compare(want[id], got[id])...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// cluster sends requests to the brokers. Each one gets them in turn, so that a single connection suffices.
type cluster struct {
	access    adminapi.Access
	addresses map[int32]string
	ids       []int32
	kraft     bool
	// listsGroups is true if ListConfigResources covers groups, which have settings since Kafka 4.0.
	listsGroups bool
}

func newCluster(s *opsconn.Session) cluster {
	c := cluster{access: s.Access(), addresses: s.BrokerAddresses(), kraft: s.IsKRaft()}
	c.ids = slices.Sorted(maps.Keys(c.addresses))
	c.listsGroups = kafka.VersionOrDefault(s.Cluster.Kafka.Version).Series != "3.9"
	return c
}

// first returns the address of the broker that gets the changes for the whole cluster.
func (c cluster) first() string { return c.addresses[c.ids[0]] }

// observe returns each broker's view. It describes only the topics in known, unless that is nil.
func (c cluster) observe(ctx context.Context, known map[int32]view) (map[int32]view, error) {
	views, errs := parallel.Try(c.ids, func(id int32) (view, error) {
		o := observer{cluster: c, id: id, address: c.addresses[id], view: newView()}
		o.describes = func(topic string) bool {
			_, declared := known[id].Topics[topic]
			return declared || known == nil
		}
		return o.view, o.observe(ctx)
	})
	all := map[int32]view{}
	for i, id := range c.ids {
		all[id] = views[i]
	}
	return all, errors.Join(errs...)
}
