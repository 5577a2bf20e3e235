package exporter

import (
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/cluster"
)

// exchange sends a single request that sarama does not support and returns the response. The request must use a
// flexible version, with tagged fields.
func (w *watcher) exchange(address string, request kmsg.Request) (kmsg.Response, error) {
	conn, err := cluster.Dial(address, w.config)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return nil, err
	}
	const correlationID, maxResponseBytes, header = 1, 1 << 20, 5 // the response header is a correlation ID and an empty tagged field section
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(w.config.ClientID)).AppendRequest(nil, request, correlationID)); err != nil {
		return nil, err
	}
	body, err := conn.Frame(maxResponseBytes, func(size int) []byte { return make([]byte, size) })
	if err != nil {
		return nil, err
	}
	if len(body) < header {
		return nil, io.ErrUnexpectedEOF
	}
	response := request.ResponseKind()
	return response, response.ReadFrom(body[header:])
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
