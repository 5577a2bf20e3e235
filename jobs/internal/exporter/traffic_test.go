package exporter

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"weir/jobs/throughput"
)

func TestTraffic_StartsWithSecondPoll(t *testing.T) {
	w, err := newWatcher(brokers(t))
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	if got := w.poll(time.Now()).Traffic.Brokers; len(got) > 0 {
		t.Errorf("first poll: got %v, want no rate yet", got)
	}
	earlier := throughput.Log{At: time.Now().Add(-time.Hour), Leader: 1, Start: 20, End: 90}
	w.meter.logs = throughput.Meter{}
	w.meter.logs.Add(map[partition]throughput.Log{{Topic: "orders"}: earlier})
	got := w.poll(time.Now()).Traffic
	if rate := got.Brokers["a"]; len(got.Brokers) != 1 || rate.WriteBytes <= 0 || !maps.Equal(got.Topics, map[string]float64{"orders": rate.WriteBytes}) {
		t.Errorf("second poll: got %+v, want the writes to orders on the broker that responds", got)
	}
}

func TestBusiestTopics_BoundedAndStable(t *testing.T) {
	rates, want := map[partition]throughput.Rate{{Topic: canaryPrefix + "1"}: {WriteBytes: 1e9}}, map[string]float64{}
	for i := range 1000 {
		topic := fmt.Sprint("t", i)
		rates[partition{Topic: topic}], rates[partition{Topic: topic, ID: 1}] = throughput.Rate{WriteBytes: float64(i)}, throughput.Rate{WriteBytes: float64(i)}
		if i >= 1000-maxTopics {
			want[topic] = float64(2 * i)
		}
	}
	var m trafficMeter
	for range 10 {
		if got := m.busiestTopics(rates); !maps.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
	rates[partition{Topic: "t1"}] = throughput.Rate{WriteBytes: 5000}
	if got := m.busiestTopics(rates); !maps.Equal(got, want) {
		t.Errorf("after a short burst in t1: got %v, want the same topics", got)
	}
	for range 10 {
		m.busiestTopics(rates)
	}
	if got := m.busiestTopics(rates); len(got) != maxTopics || got["t1"] != 5001 {
		t.Errorf("after lasting writes to t1: got %v, want it among %d topics", got, maxTopics)
	}
}

func TestCalculatorEnds_OnlyTopicsOfCalculators(t *testing.T) {
	logs := map[partition]throughput.Log{}
	for i, topic := range []string{"visits", "visits.dead-letter", "visits.popularity", "orders", "orders.dead-letter"} {
		logs[partition{Topic: topic}] = throughput.Log{End: int64(i)}
	}
	got := calculatorEnds(logs)
	slices.SortFunc(got, func(a, b CalculatorEnd) int { return cmp.Compare(a.Offset, b.Offset) })
	if want := []CalculatorEnd{{"visits", false, 0, 0}, {"visits", true, 0, 1}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
