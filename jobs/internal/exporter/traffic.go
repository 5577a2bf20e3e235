package exporter

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/throughput"
)

const (
	// maxTopics bounds the number of series, however many topics exist.
	maxTopics = 10
	// rankDecay is the weight of a topic's earlier writes at each poll. Ranking by the last interval only would replace
	// series at every poll, and Prometheus keeps each of them.
	rankDecay = 0.95
	// canaryPrefix starts the names of the temporary topics of a change's receipt.
	canaryPrefix = "__weir-receipt-"
)

// Traffic holds the rates between two polls.
type Traffic struct {
	// Brokers has the traffic of the partitions that each broker leads, by machine. A broker is omitted unless it responded to
	// both polls.
	Brokers map[string]throughput.Rate
	// Topics has the bytes per second written to the busiest topics.
	Topics map[string]float64
	// Calculators has the offsets from which Prometheus derives the share of rejected records.
	Calculators []CalculatorEnd
}

// trafficMeter holds the observations from which the next poll computes its Traffic.
type trafficMeter struct {
	logs   throughput.Meter
	groups throughput.Commits
	// responded has the brokers that responded to the previous poll.
	responded map[*broker]bool
	// ranks has the decaying sum of each topic's write rates.
	ranks map[string]float64
}

func (w *watcher) traffic(alive []*broker, led map[int32][]partition, groups throughput.Commits) Traffic {
	m, began := &w.meter, time.Now()
	responded, observed := map[*broker]bool{}, map[partition]throughput.Log{}
	for b, logs := range queryAll(w, alive, func(b *broker, conn *sarama.Broker) (map[partition]throughput.Log, error) {
		return throughput.Observe(conn, w.config.Version, b.id, led[b.id])
	}) {
		m.logs.Add(logs)
		maps.Copy(observed, logs)
		responded[b] = true
	}
	rates, brokers := m.logs.Rates(m.groups, groups), map[string]throughput.Rate{}
	for b := range responded {
		if m.responded[b] {
			brokers[b.Machine] = sumRates(rates, led[b.id])
		}
	}
	m.logs.Restart(began)
	m.groups, m.responded = groups, responded
	return Traffic{brokers, m.busiestTopics(rates), calculatorEnds(observed)}
}

func sumRates(rates map[partition]throughput.Rate, of []partition) (sum throughput.Rate) {
	for _, p := range of {
		sum = sum.Plus(rates[p])
	}
	return sum
}

// busiestTopics updates the ranks, and returns the current write rates of the highest ranking topics.
func (m *trafficMeter) busiestTopics(rates map[partition]throughput.Rate) map[string]float64 {
	writes, ranks := map[string]float64{}, map[string]float64{}
	for p, rate := range rates {
		if !strings.HasPrefix(p.Topic, canaryPrefix) {
			writes[p.Topic] += rate.WriteBytes
		}
	}
	for topic, bytes := range writes {
		ranks[topic] = rankDecay*m.ranks[topic] + bytes
	}
	m.ranks = ranks
	busiest := map[string]float64{}
	for _, topic := range slices.SortedFunc(maps.Keys(ranks), func(a, b string) int { return cmp.Or(cmp.Compare(ranks[b], ranks[a]), cmp.Compare(a, b)) }) {
		if ranks[topic] > 0 && len(busiest) < maxTopics {
			busiest[topic] = writes[topic]
		}
	}
	return busiest
}
