package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/zookeeper/session"
)

// View reads the cluster state that the controller and partition leaders store in ZooKeeper (see "Kafka data
// structures in Zookeeper" in the Kafka wiki). The brokers cannot be used, because they do not report each
// other until a topic exists.
func (r Registry) View(ctx context.Context) (v cluster.View, err error) {
	err = r.WithSession(ctx, func(conn *zk.Conn) error {
		v = cluster.View{Brokers: map[int32]string{}}
		if v.Controller, err = r.controller(conn); err != nil {
			return err
		}
		if err := r.Brokers(conn, &v); err != nil {
			return err
		}
		topics, err := r.children(conn, "brokers", "topics")
		if err != nil {
			return err
		}
		return r.partitions(conn, &v, topics...)
	})
	v.Sort()
	return v, err
}

// controller returns the ID of the active controller, or -1 if there is none.
func (r Registry) controller(conn *zk.Conn) (int32, error) {
	var data struct {
		Broker int32 `json:"brokerid"`
	}
	err := r.Read(conn, &data, "controller")
	if errors.Is(err, zk.ErrNoNode) {
		return -1, nil
	}
	return data.Broker, err
}

// Brokers adds the registered brokers to a view.
func (r Registry) Brokers(conn *zk.Conn, v *cluster.View) error {
	names, err := r.children(conn, "brokers", "ids")
	if err != nil {
		return err
	}
	registrations, err := session.Pipeline(names, func(name string) (*registration, error) {
		found := new(registration)
		err := r.Read(conn, found, "brokers", "ids", name)
		if errors.Is(err, zk.ErrNoNode) { // the broker was unregistered since the listing
			return nil, nil
		}
		return found, err
	})
	if err != nil {
		return err
	}
	for i, name := range names {
		id, err := strconv.ParseInt(name, 10, 32)
		if err != nil {
			return fmt.Errorf("%s: invalid broker id %q", r.Path("brokers", "ids"), name)
		}
		if broker := registrations[i]; broker != nil {
			v.Brokers[int32(id)] = net.JoinHostPort(broker.Host, strconv.Itoa(broker.Port))
			v.SetRack(int32(id), broker.Rack)
		}
	}
	return nil
}

// registration is the content of a broker's znode.
type registration struct {
	Host string `json:"host"`
	Port int    `json:"port"`
	Rack string `json:"rack"`
}

// partitions adds the partitions of the topics to the view. It overlaps the requests, so that neither a topic nor a
// partition costs a round trip.
func (r Registry) partitions(conn *zk.Conn, v *cluster.View, topics ...string) error {
	byTopic, err := session.Pipeline(topics, func(topic string) ([]cluster.Partition, error) {
		return r.assignedPartitions(conn, topic)
	})
	if err != nil {
		return err
	}
	all := slices.Concat(byTopic...)
	var paths []string
	for _, p := range all {
		paths = append(paths, fmt.Sprintf("brokers/topics/%s/partitions/%d/state", p.Topic, p.ID))
	}
	states, err := session.Pipeline(paths, func(path string) (partitionState, error) {
		state := partitionState{Leader: -1}
		err := r.Read(conn, &state, path)
		if errors.Is(err, zk.ErrNoNode) { // the partition has never had a leader
			return state, nil
		}
		return state, err
	})
	if err != nil {
		return err
	}
	for i, p := range all {
		p.Leader = states[i].Leader
		p.ISR = states[i].ISR
		v.Partitions = append(v.Partitions, p)
	}
	return nil
}

// partitionState is the content of a partition's state znode.
type partitionState struct {
	Leader int32   `json:"leader"`
	ISR    []int32 `json:"isr"`
}

// assignedPartitions returns a topic's partitions without their leaders and ISRs.
func (r Registry) assignedPartitions(conn *zk.Conn, topic string) ([]cluster.Partition, error) {
	var assigned struct {
		Partitions map[string][]int32 `json:"partitions"`
	}
	err := r.Read(conn, &assigned, "brokers", "topics", topic)
	if errors.Is(err, zk.ErrNoNode) { // the topic does not exist, or was deleted since the listing
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	config, err := r.topicConfig(conn, topic)
	if err != nil {
		return nil, err
	}
	minISR, _ := strconv.Atoi(config[kafka.MinISRKey]) // 0 if unset
	var all []cluster.Partition
	for name, replicas := range assigned.Partitions {
		id, err := strconv.ParseInt(name, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("topic %s: invalid partition number %q", topic, name)
		}
		all = append(all, cluster.Partition{Topic: topic, ID: int32(id), Replicas: replicas, MinISR: max(1, minISR)})
	}
	return all, nil
}

// topicConfig returns a topic's config overrides, or nil for an unknown topic.
func (r Registry) topicConfig(conn *zk.Conn, topic string) (map[string]string, error) {
	var data struct {
		Config map[string]string `json:"config"`
	}
	err := r.Read(conn, &data, "config", "topics", topic)
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil
	}
	return data.Config, err
}

// Describe returns the current state of a topic, or ErrNoTopic if it does not exist.
func (r Registry) Describe(ctx context.Context, name string) (t kafka.Topic, err error) {
	err = r.WithSession(ctx, func(conn *zk.Conn) error {
		var v cluster.View
		t = kafka.Topic{Name: name}
		if err := r.partitions(conn, &v, name); err != nil {
			return err
		}
		if len(v.Partitions) == 0 {
			return kafka.ErrNoTopic
		}
		t.Partitions = int32(len(v.Partitions))
		t.ReplicationFactor = int16(len(v.Partitions[0].Replicas))
		for _, p := range v.Partitions {
			t.ReplicationFactor = min(t.ReplicationFactor, int16(len(p.Replicas)))
		}
		t.Config, err = r.topicConfig(conn, name)
		return err
	})
	return t, err
}

// Elect triggers a preferred leader election, as kafka-preferred-replica-election.sh does. It does nothing if
// an election is already in progress.
func (r Registry) Elect(ctx context.Context, partitions map[string][]int32) error {
	type partition struct {
		Topic     string `json:"topic"`
		Partition int32  `json:"partition"`
	}
	var all []partition
	for topic, ids := range partitions {
		for _, id := range ids {
			all = append(all, partition{topic, id})
		}
	}
	slices.SortFunc(all, func(a, b partition) int {
		return strings.Compare(fmt.Sprint(a.Topic, a.Partition), fmt.Sprint(b.Topic, b.Partition))
	})
	order, err := json.Marshal(map[string]any{"version": 1, "partitions": all})
	if err != nil {
		return err
	}
	return r.WithSession(ctx, func(conn *zk.Conn) error {
		_, err := conn.Create(r.Path("admin", "preferred_replica_election"), order, 0, zk.WorldACL(zk.PermAll))
		if errors.Is(err, zk.ErrNodeExists) {
			return nil
		}
		return err
	})
}

// children returns the sorted child names of a znode, or nil if the znode does not exist.
func (r Registry) children(conn *zk.Conn, path ...string) ([]string, error) {
	names, _, err := conn.Children(r.Path(path...))
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Path(path...), err)
	}
	slices.Sort(names)
	return names, nil
}
