package exporter

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// exchange sends a single request that sarama does not support and returns the response.
func (w *watcher) exchange(address string, request kmsg.Request) (kmsg.Response, error) {
	conn, err := kafkaclient.Dial(address, w.config)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return nil, err
	}
	const maxResponseBytes = 1 << 20
	return rawrequest.NewClient(conn, w.config.ClientID, maxResponseBytes).Exchange(request)
}

// diskVersion is the first DescribeLogDirs version that reports disk space (KIP-827, Kafka 3.3).
const diskVersion = 4

// disks returns the size and free space of the brokers' log directories. Older brokers do not report them.
func (w *watcher) disks(alive []*broker) (all []Disk) {
	request := func() *kmsg.DescribeLogDirsRequest { // name a dummy topic, because a null list would return every partition
		return &kmsg.DescribeLogDirsRequest{Version: diskVersion, Topics: []kmsg.DescribeLogDirsRequestTopic{{Topic: "-"}}}
	}
	for _, b := range alive {
		resp, err := w.exchange(b.Is, request())
		if err != nil {
			continue
		}
		for _, dir := range resp.(*kmsg.DescribeLogDirsResponse).Dirs {
			if dir.TotalBytes > 0 {
				all = append(all, Disk{b.Machine, dir.Dir, dir.TotalBytes, dir.UsableBytes})
			}
		}
	}
	return all
}
