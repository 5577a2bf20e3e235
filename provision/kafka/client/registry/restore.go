package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/go-zookeeper/zk"

	"weir/provision/remote/parallel"
)

// Identity describes the cluster that an ensemble serves.
type Identity struct {
	// ClusterID is "" if no broker has started with this ensemble.
	ClusterID string
	Topics    []string
}

// Identity returns the cluster id and the names of the topics.
func (r Registry) Identity(ctx context.Context) (found Identity, err error) {
	err = r.WithSession(ctx, func(conn *zk.Conn) (err error) {
		var cluster struct {
			ID string `json:"id"`
		}
		if err := r.Read(conn, &cluster, "cluster", "id"); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		found.ClusterID = cluster.ID
		found.Topics, err = r.children(conn, "brokers", "topics")
		return err
	})
	return found, err
}

// RestoredTopic holds the znodes of a topic.
type RestoredTopic struct {
	Name       string
	Assignment Assignment
	States     map[int32]PartitionState
	// Config applies only if ZooKeeper has lost the topic's settings too.
	Config map[string]string
}

// PartitionState is the leader of a partition, which is also its only in-sync replica, and its leader epoch.
type PartitionState struct{ Leader, Epoch int32 }

// RestoreTopic replaces the znodes of a topic, and creates the new ones in one transaction. It reports whether
// ZooKeeper still had the topic's settings. All brokers must be stopped.
func (r Registry) RestoreTopic(ctx context.Context, t RestoredTopic) (keptSettings bool, err error) {
	topic := r.Path("brokers", "topics", t.Name)
	assignment, _ := json.Marshal(t.Assignment) // numbers and strings cannot fail
	config, _ := json.Marshal(map[string]any{"version": 1, "config": t.Config})
	requests := []any{creation(topic, assignment), creation(topic+"/partitions", nil)}
	for _, p := range slices.Sorted(maps.Keys(t.States)) {
		partition := fmt.Sprint(topic, "/partitions/", p)
		state := fmt.Appendf(nil, `{"version":1,"controller_epoch":1,"leader_epoch":%d,"leader":%d,"isr":[%[2]d]}`,
			t.States[p].Epoch, t.States[p].Leader)
		requests = append(requests, creation(partition, nil), creation(partition+"/state", state))
	}
	err = r.WithSession(ctx, func(conn *zk.Conn) (err error) {
		keptSettings, err = createIfMissing(conn, r.Path("config", "topics", t.Name), config)
		if err != nil {
			return err
		}
		if _, err := createIfMissing(conn, path.Dir(topic), nil); err != nil {
			return err
		}
		if err := deleteTree(conn, topic); err != nil {
			return err
		}
		_, err = conn.Multi(requests...)
		return err
	})
	return keptSettings, err
}

// RestoreIdentity sets the cluster id, and makes the brokers issue producer ids above the given one.
func (r Registry) RestoreIdentity(ctx context.Context, clusterID string, producerID int64) error {
	block := fmt.Appendf(nil, `{"version":1,"broker":0,"block_start":"%d","block_end":"%d"}`, producerID-999, producerID)
	id, _ := json.Marshal(map[string]string{"version": "1", "id": clusterID}) // strings cannot fail
	return r.WithSession(ctx, func(conn *zk.Conn) error {
		if err := put(conn, r.Path("latest_producer_id_block"), block); err != nil {
			return err
		}
		return put(conn, r.Path("cluster", "id"), id)
	})
}

func creation(znode string, data []byte) *zk.CreateRequest {
	return &zk.CreateRequest{Path: znode, Data: data, Acl: zk.WorldACL(zk.PermAll)}
}

// createIfMissing creates a znode and its parents.
func createIfMissing(conn *zk.Conn, znode string, data []byte) (existed bool, err error) {
	_, err = conn.Create(znode, data, 0, zk.WorldACL(zk.PermAll))
	if errors.Is(err, zk.ErrNoNode) {
		if _, err := createIfMissing(conn, path.Dir(znode), nil); err != nil {
			return false, err
		}
		_, err = conn.Create(znode, data, 0, zk.WorldACL(zk.PermAll))
	}
	if errors.Is(err, zk.ErrNodeExists) {
		return true, nil
	}
	return false, err
}

func put(conn *zk.Conn, znode string, data []byte) error {
	existed, err := createIfMissing(conn, znode, data)
	if existed {
		_, err = conn.Set(znode, data, -1)
	}
	return err
}

func deleteTree(conn *zk.Conn, znode string) error {
	children, _, err := conn.Children(znode)
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	if err != nil {
		return err
	}
	err = parallel.Each(children, func(child string) error { return deleteTree(conn, znode+"/"+child) })
	if err != nil {
		return err
	}
	return conn.Delete(znode, -1)
}
