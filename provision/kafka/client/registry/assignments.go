package registry

import (
	"context"
	"errors"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/fleet/rollout"
	"weir/provision/remote/timeout"
	"weir/provision/zookeeper/session"
)

// ErrMigrating means that a KRaft controller is active, so ZooKeeper has only a copy of the metadata.
var ErrMigrating = errors.New("the metadata belongs to the KRaft controllers of a migration")

// Assignment is the content of a topic's znode. Topics have had ids since Kafka 2.8.
type Assignment struct {
	Version    int               `json:"version"`
	TopicID    string            `json:"topic_id,omitempty"`
	Partitions map[int32][]int32 `json:"partitions"`
}

// Assignments returns the znodes of those topics that exist, or [ErrMigrating].
func (r Registry) Assignments(ctx context.Context, topics []string) (map[string]Assignment, error) {
	all := map[string]Assignment{}
	return all, r.WithSession(ctx, func(conn *zk.Conn) error {
		if _, err := conn.Sync("/"); err != nil {
			return err
		} else if r.migrating(conn) {
			return ErrMigrating
		}
		found, err := session.Pipeline(topics, func(name string) (a *Assignment, err error) {
			if err = r.Read(conn, &a, "brokers", "topics", name); errors.Is(err, zk.ErrNoNode) {
				return nil, nil
			}
			return a, err
		})
		for i, a := range found {
			if a != nil {
				all[topics[i]] = *a
			}
		}
		return err
	})
}

func (r Registry) migrating(conn *zk.Conn) bool {
	var controller struct {
		KRaftEpoch int `json:"kraftControllerEpoch"`
	}
	return r.Read(conn, &controller, "controller") == nil && controller.KRaftEpoch > 0
}

// electionTimeout allows for the brokers to connect to another member first.
const electionTimeout = time.Minute

// ReelectController makes the brokers elect a controller, which reads all metadata again. It does nothing during a migration.
func (r Registry) ReelectController(ctx context.Context) error {
	err := r.WithSession(ctx, func(conn *zk.Conn) error {
		if r.migrating(conn) {
			return nil
		}
		if err := conn.Delete(r.Path("controller"), -1); !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), func(ctx context.Context) error { return r.WithSession(ctx, r.checkElected) }, nil)
}

// checkElected returns an error while brokers are registered without a controller.
func (r Registry) checkElected(conn *zk.Conn) error {
	if id, err := r.controller(conn); err != nil || id >= 0 {
		return err
	}
	if brokers, err := r.children(conn, "brokers", "ids"); err != nil || len(brokers) == 0 {
		return err
	}
	return errors.New("the cluster has no active controller")
}
