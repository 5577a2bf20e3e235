package registry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/kafka/cluster"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Before the admin protocol, a topic is deleted by a mark in the ensemble. The
// controller heeds it only where delete.topic.enable is true. Else the mark stays, and
// the first controller that may delete takes the topic away with all that it holds by
// then (Kafka 0.8.2.1, TopicDeletionManager and KafkaController.initializeTopicDeletion).

const (
	// removalTimeout bounds the wait for a topic that is being deleted: the controller
	// asks every broker to remove its files.
	removalTimeout = 2 * time.Minute
	// unheeded is the age of a mark beside a sound topic after which the controller evidently
	// ignores it: one that does takes the leaders away at once.
	markIgnoredAfter = 10 * time.Second
)

// KeptError says that a topic is still there with its messages, as the brokers delete none.
type KeptError struct{ Topic string }

func (e *KeptError) Error() string {
	return fmt.Sprintf("topic %s is still there with its messages: these brokers delete topics only where delete.topic.enable is true, which it is not before Kafka 1.0 unless it is set; write delete.topic.enable: true under kafka.config in the stack file, and run ops up again", e.Topic)
}

// mark returns the path of the znode that asks for the deletion of a topic.
func (r Registry) mark(name string) string { return r.Path("admin", "delete_topics", name) }

// removal is the state of a topic's deletion.
type removal struct {
	// topic is the transaction that made the topic, 0 where there is none: one that is
	// made anew under the same name has another.
	topic  int64
	marked bool
	// held is the reason for which the controller may not have begun, or not have finished.
	held error
}

// removal looks at the mark first: what goes after it was read is seen as going.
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

// held says what keeps a controller from deleting a topic, or that it has begun:
// replicas that are away, moved or given other leaders, and no controller.
func (r Registry) held(conn *zk.Conn, name string) (held, err error) {
	var v cluster.View
	if err := r.partitions(conn, name, &v); err != nil {
		return nil, err
	}
	if held := v.CheckPartitions().Err(); held != nil {
		return held, nil
	}
	if id, err := r.controller(conn); err != nil || id < 0 {
		return errors.New("the cluster has no controller now"), err
	}
	for _, work := range []string{"reassign_partitions", "preferred_replica_election"} {
		if inProgress, _, err := conn.Exists(r.Path("admin", work)); err != nil || inProgress {
			return fmt.Errorf("%s is under way", r.Path("admin", work)), err
		}
	}
	return nil, nil
}

// DeletionMark returns the path in ZooKeeper of a deletion that was asked for and that the brokers
// may not have carried out; "" where there is none.
func (r Registry) DeletionMark(ctx context.Context, name string) (string, error) {
	state, err := r.removal(ctx, name)
	if err != nil || !state.marked {
		return "", err
	}
	return r.mark(name), nil
}

// Delete removes a topic and waits until it is gone. Where the brokers delete none, the
// error is a *KeptError, and the mark for deletion is removed.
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

// unmarked waits until a topic has no deletion mark: the controller removes it last of
// all. One that it evidently does not heed is taken away, so that it does not delete
// what is written to the topic from now on.
func (r Registry) waitUnmarked(ctx context.Context, name string) error {
	var since time.Time // when nothing kept the controller from it first
	return rollout.Wait(ctx, timeout.Of(ctx, removalTimeout), func(ctx context.Context) error {
		state, err := r.removal(ctx, name)
		switch {
		case err != nil || !state.marked:
			return err
		case state.held != nil:
			since = time.Time{}
			return fmt.Errorf("topic %s is being deleted, and still there: %w", name, state.held)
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
	if errors.Is(err, zk.ErrNoNode) { // the controller was there first
		return nil
	}
	return err
}
