package kafkaclient

import (
	"slices"

	"github.com/IBM/sarama"
)

// SuspectAfter is the number of consecutive failures after which a job calls [HiddenLeader]. An ordinary election
// causes fewer, and should not wait for a broker that is down.
const SuspectAfter = 8

// Leader is the leader of a partition. Epoch is negative for brokers older than Kafka 2.1.
type Leader struct {
	Address string
	Epoch   int32
}

// AgreedLeader asks every broker for the leader of a partition. It returns false unless they all name the same one.
// A broker that is cut off from the controller can report a former leader, but the others then contradict it.
func AgreedLeader(client sarama.Client, topic string, partition int32) (agreed Leader, ok bool) {
	for _, broker := range client.Brokers() {
		leader, known := leaderOn(broker.Addr(), client.Config(), topic, partition)
		if !known || (ok && leader != agreed) {
			return Leader{}, false
		}
		agreed, ok = leader, true
	}
	return agreed, ok
}

func leaderOn(address string, config *sarama.Config, topic string, partition int32) (Leader, bool) {
	broker, err := Connect(address, config)
	if err != nil {
		return Leader{}, false
	}
	defer broker.Close()
	response, err := broker.GetMetadata(sarama.NewMetadataRequest(config.Version, []string{topic}))
	if err != nil || len(response.Topics) != 1 {
		return Leader{}, false
	}
	for _, p := range response.Topics[0].Partitions {
		i := slices.IndexFunc(response.Brokers, func(b *sarama.Broker) bool { return b.ID() == p.Leader })
		if p.ID == partition && i >= 0 {
			return Leader{Address: response.Brokers[i].Addr(), Epoch: p.LeaderEpoch}, true
		}
	}
	return Leader{}, false
}

// HiddenLeader returns the leader of a partition if the client will not accept it. sarama ignores a leader whose epoch
// is lower than one that it has seen, and a recovery of the cluster's metadata can lower the epochs.
func HiddenLeader(client sarama.Client, topic string, partition int32) (Leader, bool) {
	before, ok := AgreedLeader(client, topic, partition)
	if !ok || client.RefreshMetadata(topic) != nil {
		return Leader{}, false
	}
	_, epoch, err := client.LeaderAndEpoch(topic, partition)
	if err == nil && epoch <= before.Epoch {
		return Leader{}, false
	}
	after, ok := AgreedLeader(client, topic, partition) // an election may have come in between
	return after, ok && after == before
}
