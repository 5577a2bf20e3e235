package status

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/traffic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// TrafficSample is about as long as the probes of a small cluster take.
	TrafficSample = 500 * time.Millisecond
	// trafficGrace is the time for a sample's requests. A sample that takes longer is omitted, unless the probes are as slow.
	trafficGrace = time.Second
	// maxBusyTopics is the number of topics whose traffic is shown.
	maxBusyTopics = 5
)

// Traffic is a short sample of the clients' traffic.
type Traffic struct {
	// Seconds is the duration of the sample.
	Seconds float64 `json:"seconds"`
	// Brokers has the traffic of the partitions that each broker leads. It omits brokers that could not be measured.
	Brokers []BrokerTraffic `json:"brokers"`
	// Topics lists up to five topics that were written to, starting with the busiest.
	Topics []TopicTraffic `json:"topics"`
	// ReadsIncomplete is true if some group coordinators did not respond.
	ReadsIncomplete bool `json:"readsIncomplete,omitempty"`
}

// BrokerTraffic is the traffic of one broker.
type BrokerTraffic struct {
	ID int32 `json:"id"`
	traffic.Rate
}

// TopicTraffic is the traffic of one topic.
type TopicTraffic struct {
	Name string `json:"name"`
	traffic.Rate
}

// SampleTraffic starts a sample in the background. The returned function must be called; it waits for the sample, and
// returns nil if that failed or is overdue.
func SampleTraffic(ctx context.Context, s *opsconn.Session, duration time.Duration) func() *Traffic {
	if s.RequireFeature(kafka.AdminProtocol) != nil {
		return func() *Traffic { return nil }
	}
	due := time.Now().Add(duration + timeout.Scaled(ctx, trafficGrace))
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan *Traffic, 1)
	go func() {
		defer close(done)
		if sample, err := traffic.Measure(ctx, s, duration); err == nil {
			done <- trafficOf(sample)
		}
	}()
	return func() *Traffic {
		defer cancel()
		defer time.AfterFunc(time.Until(due), cancel).Stop()
		return <-done
	}
}

func trafficOf(sample traffic.Sample) *Traffic {
	t := &Traffic{Seconds: sample.Duration.Seconds(), Brokers: []BrokerTraffic{}, Topics: []TopicTraffic{}, ReadsIncomplete: sample.GroupsErr != nil}
	brokers, topics, unmeasured := map[int32]traffic.Rate{}, map[string]traffic.Rate{}, map[int32]bool{}
	for _, p := range sample.View.Partitions {
		rate, measured := sample.Rates[p.Key()]
		brokers[p.Leader], topics[p.Topic] = brokers[p.Leader].Plus(rate), topics[p.Topic].Plus(rate)
		unmeasured[p.Leader] = unmeasured[p.Leader] || !measured
	}
	for _, id := range slices.Sorted(maps.Keys(sample.View.Brokers)) {
		if !unmeasured[id] {
			t.Brokers = append(t.Brokers, BrokerTraffic{id, brokers[id]})
		}
	}
	for name, rate := range topics {
		if rate.Total() > 0 {
			t.Topics = append(t.Topics, TopicTraffic{name, rate})
		}
	}
	slices.SortFunc(t.Topics, func(a, b TopicTraffic) int {
		return cmp.Or(cmp.Compare(b.Total(), a.Total()), cmp.Compare(a.Name, b.Name))
	})
	t.Topics = t.Topics[:min(len(t.Topics), maxBusyTopics)]
	return t
}

func trafficBlock(found Traffic, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("TRAFFIC OVER "+table.Seconds(found.Seconds), "WRITES", "ESTIMATED READS")
	row := func(name string, rate traffic.Rate) {
		reads := phrase.Rate(rate.ReadBytes)
		if found.ReadsIncomplete {
			reads = "at least " + reads
		}
		t.Row(name, phrase.Rate(rate.WriteBytes), reads)
	}
	for _, b := range found.Brokers {
		row(fmt.Sprint("broker ", b.ID), b.Rate)
	}
	for _, topic := range found.Topics {
		row("topic "+topic.Name, topic.Rate)
	}
	return t
}
