package throughput

import (
	"testing"
	"time"

	"weir/provision/kafka/client/rawrequest"
)

var (
	orders = rawrequest.Partition{Topic: "orders"}
	epoch  = time.Unix(1_700_000_000, 0)
)

// observed returns a meter that observed the logs of orders one second apart.
func observed(logs ...Log) *Meter {
	var m Meter
	for i, log := range logs {
		log.At = epoch.Add(time.Duration(i) * time.Second)
		m.Add(map[rawrequest.Partition]Log{orders: log})
	}
	return &m
}

// In every case, ten records of 100 bytes are written each second.
func TestMeter_WriteRate(t *testing.T) {
	for name, logs := range map[string][]Log{
		"steady":                               {{End: 10, Bytes: 50}, {End: 20, Bytes: 1050}, {End: 30, Bytes: 2050}},
		"in bursts":                            {{}, {}, {End: 20, Bytes: 2000}},
		"retention shrinks the log":            {{End: 90, Bytes: 9000}, {Start: 80, End: 100, Bytes: 2000}, {Start: 80, End: 110, Bytes: 3000}},
		"retention deletes less than is added": {{End: 90, Bytes: 9000}, {Start: 5, End: 100, Bytes: 9500}, {Start: 5, End: 110, Bytes: 10500}},
		"compaction shrinks the log":           {{End: 900, Bytes: 9000}, {End: 910, Bytes: 500}, {End: 920, Bytes: 1500}},
		"the new leader has a larger log":      {{End: 90, Bytes: 9000}, {Leader: 1, End: 100, Bytes: 90000}, {Leader: 1, End: 110, Bytes: 91000}},
		"the only interval shrinks":            {{End: 90, Bytes: 9000}, {Start: 80, End: 100, Bytes: 2000}},
		"the topic is recreated":               {{End: 90, Bytes: 9000}, {End: 1, Bytes: 100}, {End: 11, Bytes: 1100}},
	} {
		if got := observed(logs...).Rates(nil, nil)[orders]; got != (Rate{WriteBytes: 1000}) {
			t.Errorf("%s: got %+v, want 1000 bytes per second", name, got)
		}
	}
	if got := observed(Log{End: 10, Bytes: 1000}).Rates(nil, nil); len(got) > 0 {
		t.Errorf("one observation: got %v, want no rate", got)
	}
}

func TestMeter_CountsGroupsThatFollow(t *testing.T) {
	m := observed(Log{End: 9990}, Log{End: 10000, Bytes: 1000})
	for _, c := range []struct {
		name           string
		earlier, later int64
		want           float64
	}{
		{"between two commits", 9950, 9950, 1000},
		{"catching up", 10, 5000, 1000},
		{"stopped long ago", 10, 10, 0},
		{"no offset", -1, -1, 0},
	} {
		commits := func(offset int64) Commits { return Commits{"g": {orders: offset, {Topic: "deleted"}: 1}} }
		if got := m.Rates(commits(c.earlier), commits(c.later)); len(got) != 1 || got[orders].ReadBytes != c.want {
			t.Errorf("%s: got %v, want reads of %v", c.name, got, c.want)
		}
	}
	if got := m.Rates(nil, Commits{"a": {orders: 10000}, "b": {orders: 9999}})[orders]; got.ReadBytes != 2000 {
		t.Errorf("two groups: got %+v, want twice the writes", got)
	}
}

func TestMeter_Restart(t *testing.T) {
	m := observed(Log{}, Log{End: 10, Bytes: 1000})
	m.Restart(epoch.Add(time.Second))
	m.Add(map[rawrequest.Partition]Log{orders: {At: epoch.Add(2 * time.Second), End: 15, Bytes: 1500}})
	if got := m.Rates(nil, nil)[orders]; got.WriteBytes != 500 {
		t.Errorf("got %+v, want only the last second's 500 bytes", got)
	}
	if m.Restart(epoch.Add(time.Minute)); len(m.logs) > 0 {
		t.Error("a partition that is no longer observed is kept")
	}
}
