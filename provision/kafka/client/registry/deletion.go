package registry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/timeout"
)

// Before the admin protocol, a topic is deleted by creating a marker znode. The controller acts on it only if
// delete.topic.enable is true. Otherwise the marker remains, and the first controller that has deletion enabled
// deletes the topic with everything written since (Kafka 0.8.2.1, TopicDeletionManager and
// KafkaController.initializeTopicDeletion).

const (
	// removalTimeout is how long to wait for a topic deletion, for which every broker must delete its files.
	removalTimeout = 2 * time.Minute
	// markIgnoredAfter is how long a healthy topic can stay marked before the controller is assumed to ignore
	// the marker. A controller that honors it takes the partitions offline immediately.
	markIgnoredAfter = 10 * time.Second
)

// KeptError is returned when a topic and its messages still exist because topic deletion is disabled on the
// brokers.
type KeptError struct{ Topic string }

func (e *KeptError) Error() string {
	return fmt.Sprintf("topic %s was not deleted because delete.topic.enable is false, the default before Kafka 1.0; "+
		"set delete.topic.enable: true under kafka.config in the stack file, then run `ops up`", e.Topic)
}

// mark returns the path of the znode that marks a topic for deletion.
func (r Registry) mark(name string) string { return r.Path("admin", "delete_topics", name) }

// removal is the state of a topic's deletion.
type removal struct {
	// topic is the zxid that created the topic, or 0 if it does not exist. A recreated topic has a different
	// zxid.
	topic  int64
	marked bool
	// held explains why the controller may not have started or finished the deletion.
	held error
}

// removal reads the state of a topic's deletion. It reads the marker first, so that a deletion that completes
// between the reads appears to be in progress.
func (r Registry) removal(ctx context.Context, name string) (state removal, err error) {
	err = r.WithSession(ctx, func(conn *zk.Conn) error {
		state = removal{}
		if state.marked, _, err = conn.Exists(r.mark(name)); err != nil {
			return err
		}
		exists, node, err := conn.Exists(r.Path("brokers", "topics", name))
		if err != nil || !exists {
			return err
		}
		state.topic = node.Czxid
		state.held, err = r.held(conn, name)
		return err
	})
	return state, err
}

// held returns a reason why the deletion may be blocked or in progress: unavailable replicas, a reassignment or
// leader election, or a missing controller.
func (r Registry) held(conn *zk.Conn, name string) (held, err error) {
	var v cluster.View
	if err := r.partitions(conn, &v, name); err != nil {
		return nil, err
	}
	if held := v.CheckPartitions().Err(); held != nil {
		return held, nil
	}
	if id, err := r.controller(conn); err != nil || id < 0 {
		return errors.New("the cluster has no active controller"), err
	}
	for _, work := range []string{"reassign_partitions", "preferred_replica_election"} {
		if inProgress, _, err := conn.Exists(r.Path("admin", work)); err != nil || inProgress {
			return fmt.Errorf("the operation in %s is still in progress", r.Path("admin", work)), err
		}
	}
	return nil, nil
}

// DeletionMark returns the ZooKeeper path of the topic's pending deletion marker, or "" if there is none.
func (r Registry) DeletionMark(ctx context.Context, name string) (string, error) {
	state, err := r.removal(ctx, name)
	if err != nil || !state.marked {
		return "", err
	}
	return r.mark(name), nil
}

// Delete deletes a topic and waits until it is gone. If topic deletion is disabled on the brokers, it removes
// the deletion marker and returns a *KeptError.
func (r Registry) Delete(ctx context.Context, name string) error {
	was, err := r.removal(ctx, name)
	if err != nil || was.topic == 0 {
		return err
	}
	err = r.WithSession(ctx, func(conn *zk.Conn) error {
		_, err := conn.Create(r.mark(name), nil, 0, zk.WorldACL(zk.PermAll))
		if errors.Is(err, zk.ErrNodeExists) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := r.waitUnmarked(ctx, name); err != nil {
		return err
	}
	state, err := r.removal(ctx, name)
	if err == nil && state.topic == was.topic {
		return &KeptError{name}
	}
	return err
}

// waitUnmarked waits until a topic has no deletion marker, which the controller removes as its last step. If
// the controller evidently ignores the marker, waitUnmarked removes it, so that data written from now on is not
// deleted later.
func (r Registry) waitUnmarked(ctx context.Context, name string) error {
	var since time.Time // when the deletion was first seen to be unblocked
	return rollout.Wait(ctx, timeout.Scaled(ctx, removalTimeout), func(ctx context.Context) error {
		state, err := r.removal(ctx, name)
		switch {
		case err != nil || !state.marked:
			return err
		case state.held != nil:
			since = time.Time{}
			return fmt.Errorf("deletion of topic %s has not finished: %w", name, state.held)
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= markIgnoredAfter:
			return r.unmark(ctx, name)
		}
		return fmt.Errorf("topic %s is marked for deletion", name)
	}, nil)
}

func (r Registry) unmark(ctx context.Context, name string) error {
	err := r.WithSession(ctx, func(conn *zk.Conn) error {
		return conn.Delete(r.mark(name), -1)
	})
	if errors.Is(err, zk.ErrNoNode) { // the controller removed it first
		return nil
	}
	return err
}
