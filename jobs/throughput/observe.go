package throughput

import (
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/groups"
	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// Observe queries a broker for the logs of the partitions that it leads, which must be grouped by topic. It omits the partitions that
// the broker no longer leads.
func Observe(b *sarama.Broker, version sarama.KafkaVersion, id int32, led []rawrequest.Partition) (map[rawrequest.Partition]Log, error) {
	if len(led) == 0 {
		return nil, nil
	}
	ends, _, err := rawrequest.Offsets(b, sarama.NewOffsetRequest(version), led, sarama.OffsetNewest)
	if err != nil {
		return nil, err
	}
	sizes, err := logSizes(b, led)
	if err != nil {
		return nil, err
	}
	at := time.Now()
	starts, _, err := rawrequest.Offsets(b, sarama.NewOffsetRequest(version), led, sarama.OffsetOldest)
	logs := map[rawrequest.Partition]Log{}
	for p, end := range ends {
		start, stillLeads := starts[p]
		if size, sized := sizes[p]; stillLeads && sized {
			logs[p] = Log{At: at, Leader: id, Start: start, End: end, Bytes: size}
		}
	}
	return logs, err
}

// CommitsOf returns the offsets of the groups on the topics that they consume.
func CommitsOf(all []groups.Group) Commits {
	commits := Commits{}
	for _, g := range all {
		commits[g.Name] = map[rawrequest.Partition]int64{}
		for _, p := range g.Partitions {
			if p.Committed >= 0 && !p.Unsubscribed && p.Topic != kafkaclient.CheckTopic { // an interrupted health check leaves groups behind
				commits[g.Name][p.Partition] = p.Committed
			}
		}
	}
	return commits
}

// logDirsVersion is the oldest DescribeLogDirs version that Kafka 4 accepts. The jobs' clients cannot send the newest.
const logDirsVersion = 1

func logSizes(b *sarama.Broker, partitions []rawrequest.Partition) (map[rawrequest.Partition]int64, error) {
	var topics []sarama.DescribeLogDirsRequestTopic
	for _, p := range partitions {
		if len(topics) == 0 || topics[len(topics)-1].Topic != p.Topic {
			topics = append(topics, sarama.DescribeLogDirsRequestTopic{Topic: p.Topic})
		}
		last := &topics[len(topics)-1]
		last.PartitionIDs = append(last.PartitionIDs, p.ID)
	}
	response, err := b.DescribeLogDirs(&sarama.DescribeLogDirsRequest{Version: logDirsVersion, DescribeTopics: topics})
	if err != nil {
		return nil, err
	}
	sizes := map[rawrequest.Partition]int64{}
	for _, dir := range response.LogDirs {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				if !p.IsTemporary {
					sizes[rawrequest.Partition{Topic: t.Topic, ID: p.PartitionID}] = p.Size
				}
			}
		}
	}
	return sizes, nil
}
