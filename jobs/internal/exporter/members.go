package exporter

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxVoterLag is how long a controller can go without catching up on the metadata log before it is reported as
// down.
const maxVoterLag = 10 * time.Second

// checkMembers determines which of the declared quorum members are up. Controllers are identified by node ID,
// and ZooKeeper servers by address.
func (w *watcher) checkMembers(v *View, alive []*broker) {
	v.Members = map[string]bool{}
	if len(w.settings.Members) == 0 {
		return
	}
	if _, err := strconv.Atoi(w.settings.Members[0].Is); err != nil {
		w.checkEnsemble(v)
		return
	}
	for _, b := range alive {
		leader, voters, err := w.quorum(b.Is)
		if err != nil {
			continue
		}
		v.Cluster.Controller = leader >= 0
		for _, m := range w.settings.Members {
			id, _ := strconv.Atoi(m.Is)
			v.Members[m.Machine] = voters[int32(id)]
		}
		return
	}
	if v.Cluster != nil { // brokers are reachable, but none could describe the quorum
		v.Cluster.Controller = false
	}
}

func (w *watcher) checkEnsemble(v *View) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, m := range w.settings.Members {
		wg.Go(func() {
			serves := servesZooKeeper(m.Is)
			mu.Lock()
			defer mu.Unlock()
			v.Members[m.Machine] = serves
		})
	}
	wg.Wait()
}

// servesZooKeeper reports whether a ZooKeeper server is part of a working ensemble. Without a quorum, its srvr
// output has no Mode line.
func servesZooKeeper(address string) bool {
	conn, err := net.DialTimeout("tcp", address, requestTimeout)
	if err != nil {
		return false
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return false
	}
	if _, err := io.WriteString(conn, "srvr"); err != nil {
		return false
	}
	const maxResponseBytes = 64 << 10
	resp, err := io.ReadAll(io.LimitReader(conn, maxResponseBytes))
	return err == nil && bytes.Contains(resp, []byte("\nMode: "))
}

// quorum sends DescribeQuorum to a broker and returns the leader and whether each voter is caught up.
func (w *watcher) quorum(address string) (leader int32, voters map[int32]bool, err error) {
	resp, err := w.exchange(address, &kmsg.DescribeQuorumRequest{Version: 1, Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}})
	if err != nil {
		return -1, nil, err
	}
	return votersOf(resp.(*kmsg.DescribeQuorumResponse))
}

func votersOf(r *kmsg.DescribeQuorumResponse) (leader int32, voters map[int32]bool, err error) {
	if r.ErrorCode != 0 {
		return -1, nil, sarama.KError(r.ErrorCode)
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return -1, nil, errors.New("DescribeQuorum response does not include the metadata partition")
	}
	p := r.Topics[0].Partitions[0]
	if p.ErrorCode != 0 {
		return -1, nil, sarama.KError(p.ErrorCode)
	}
	now := int64(0) // current time on the leader's clock
	for _, v := range p.CurrentVoters {
		now = max(now, v.LastCaughtUpTimestamp)
	}
	voters = map[int32]bool{}
	for _, v := range p.CurrentVoters {
		voters[v.ReplicaID] = v.ReplicaID == p.LeaderID || v.LastCaughtUpTimestamp > now-maxVoterLag.Milliseconds()
	}
	return p.LeaderID, voters, nil
}
