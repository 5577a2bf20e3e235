package status

import (
	"fmt"
	"strings"
	"testing"

	"weir/ops/internal/topics/traffic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

// Broker 1 leads seven topics, broker 2 did not respond, and broker 3 leads nothing.
func TestTraffic_ShowsBrokersAndBusiestTopics(t *testing.T) {
	sample := traffic.Sample{Duration: TrafficSample, Rates: map[rawrequest.Partition]traffic.Rate{}}
	sample.View = cluster.View{Brokers: map[int32]string{1: "", 2: "", 3: ""}, Partitions: []cluster.Partition{{Topic: "unknown", Leader: 2}}}
	for i := range 7 {
		p := cluster.Partition{Topic: fmt.Sprint("t", i), Leader: 1}
		sample.View.Partitions = append(sample.View.Partitions, p)
		sample.Rates[p.Key()] = traffic.Rate{WriteBytes: float64(10 * i), ReadBytes: float64(i % 2 * 10 * i)}
	}
	var out strings.Builder
	if _, err := trafficBlock(*trafficOf(sample), table.Style{}).WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	const want = `TRAFFIC OVER 0.5 s  WRITES   ESTIMATED READS
broker 1            210 B/s  90 B/s
broker 3            0 B/s    0 B/s
topic t5            50 B/s   50 B/s
topic t3            30 B/s   30 B/s
topic t6            60 B/s   0 B/s
topic t4            40 B/s   0 B/s
topic t1            10 B/s   10 B/s
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}
