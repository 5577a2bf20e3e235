package receipt

import (
	"reflect"
	"testing"
	"time"
)

func TestReceipt_String(t *testing.T) {
	for name, test := range map[string]struct {
		of   Receipt
		want string
	}{
		"nothing was lost": {
			Receipt{Sent: 310, There: 310, Ordered: true, Pause: Pause{Seconds: 1.84, Machine: "weir-2", Step: "restart"}},
			"310 sent, 310 read back, in order, longest pause 1.8 s (weir-2: restart)",
		},
		"a send was retried": {
			Receipt{Sent: 2, There: 2, Ordered: true, Doubled: 1, Pause: Pause{Seconds: 0.012, Step: "wait until the cluster is healthy"}},
			"2 sent, 2 read back, in order, 1 duplicated by retries, longest pause 0.01 s (wait until the cluster is healthy)",
		},
		"with latencies": {
			Receipt{Sent: 1, There: 1, Ordered: true, Latency: Latency{BeforeSeconds: 0.00421, DuringSeconds: 0.1304}},
			"1 sent, 1 read back, in order, longest pause 0.00 s, p99 latency 4.2 ms before and 130 ms during",
		},
		"a batch":          {Receipt{Sent: 1, There: 1, Ordered: true, Pause: Pause{Seconds: 2, Machine: "b", Batch: []string{"a", "b"}, Step: "restart"}}, "1 sent, 1 read back, in order, longest pause 2.0 s (a, b: restart)"},
		"some are missing": {Receipt{Sent: 9, There: 7, Ordered: true, Pause: Pause{Seconds: 75}}, "9 sent, 7 read back, in order, longest pause 1m15s"},
		"not all could be read": {
			Receipt{Sent: 9, There: 4, Ordered: true, Unread: "broker at a:9092: connection refused"},
			"9 sent, 4 read back (broker at a:9092: connection refused), longest pause 0.00 s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.of.String(); got != test.want {
				t.Errorf("%+v:\ngot  %s\nwant %s", test.of, got, test.want)
			}
		})
	}
}

func TestReceipt_AddSumsPartitions(t *testing.T) {
	var got Receipt
	got.Add(Tally{Sent: 3, Present: 3, Ordered: true})
	got.Add(Tally{Sent: 4, Present: 2, Duplicates: 1})
	got.Add(Tally{Ordered: true})
	if want := (Receipt{Sent: 7, There: 5, Doubled: 1, Partitions: 3}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestP99_UsesNearestRank(t *testing.T) {
	for n, want := range map[int]float64{0: 0, 1: 0.001, 99: 0.099, 100: 0.099, 101: 0.1, 1000: 0.99} {
		var samples []time.Duration
		for i := n; i > 0; i-- {
			samples = append(samples, time.Duration(i)*time.Millisecond)
		}
		if got := P99(samples); got != want {
			t.Errorf("1 to %d ms: got %v s, want %v", n, got, want)
		}
	}
}
