package exporter

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/internal/program"
)

func TestOffsetHistory_EstimatesRecordAge(t *testing.T) {
	start := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	at := func(minutes int) time.Time { return start.Add(time.Duration(minutes) * time.Minute) }
	var e offsetHistory
	for minute, end := range []int64{100, 100, 200, 200, 300} {
		e.add(at(minute), end)
	}
	for _, c := range []struct {
		name   string
		offset int64
		want   time.Duration
	}{
		{"no lag", 300, 0},
		{"half of the last minute is unconsumed", 250, 30 * time.Second},
		{"stalled since the third minute", 200, time.Minute},
		{"stalled since the first minute", 100, 3 * time.Minute},
		{"stalled since before the first sample", 50, 4 * time.Minute},
	} {
		if got := e.age(at(4), c.offset); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
	e.add(at(5), 10) // simulate a recreated topic
	if got := e.age(at(6), 5); got != time.Minute {
		t.Errorf("a new topic: got %s, want 1m", got)
	}
}

func TestOffsetHistory_SurvivesBrokerOutage(t *testing.T) {
	start, p, other := time.Now(), partition{Topic: "orders"}, partition{Topic: "clicks"}
	w := &watcher{ends: map[partition]*offsetHistory{}}
	w.recordEndOffsets(start, map[partition]int64{p: 100, other: 1})
	w.recordEndOffsets(start.Add(time.Minute), map[partition]int64{other: 1})
	w.recordEndOffsets(start.Add(2*time.Minute), map[partition]int64{p: 100, other: 1})
	if got := w.ends[p].age(start.Add(2*time.Minute), 50); got != 2*time.Minute {
		t.Errorf("got %s, want 2m", got)
	}
	w.recordEndOffsets(start.Add(2*keepUnseen), map[partition]int64{other: 1})
	if w.ends[p] != nil {
		t.Error("a partition that is gone is remembered for ever")
	}
}

func TestOffsetHistory_StaysAccurateWhenDownsampled(t *testing.T) {
	start := time.Now()
	var e offsetHistory
	for i := range 10 * maxSamples {
		e.add(start.Add(time.Duration(i)*time.Second), int64(i))
	}
	if len(e) > maxSamples {
		t.Errorf("%d ends are kept, want at most %d", len(e), maxSamples)
	}
	now, offset := start.Add(10*maxSamples*time.Second), int64(10*maxSamples-1000)
	if got := e.age(now, offset); got < 990*time.Second || got > 1010*time.Second {
		t.Errorf("a record of 1000 s ago counts as %s old", got)
	}
}

// brokers returns settings for two brokers, the second of which is down. Group billing is inactive. Group mail
// is active and no longer consumes one of its topics. Group done has consumed every record, and only a
// transaction marker remains.
func brokers(t *testing.T) Settings {
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	offsets := sarama.NewMockOffsetFetchResponse(t).SetError(sarama.ErrNoError).
		SetOffset("billing", "orders", 0, 10, "", sarama.ErrNoError).SetOffset("billing", "gone", 0, 10, "", sarama.ErrNoError).
		SetOffset("mail", "orders", 0, 95, "", sarama.ErrNoError).SetOffset("mail", "clicks", 0, 0, "", sarama.ErrNoError).
		SetOffset("done", "orders", 0, 99, "", sarama.ErrNoError).SetOffset("weir-verify-1700000000-0", "weir-verify", 0, 1, "", sarama.ErrNoError)
	assignment := []byte{0, 0, 0, 0, 0, 1, 0, 6, 'o', 'r', 'd', 'e', 'r', 's', 0, 0, 0, 1, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff}
	fetched := &sarama.FetchResponse{Version: 4}
	for offset := range int64(99) {
		fetched.AddRecord("orders", 0, nil, sarama.StringEncoder("x"), offset)
	}
	fetched.SetLastOffsetDelta("orders", 0, 98)
	fetched.AddControlRecord("orders", 0, 99, 1, sarama.ControlRecordCommit)
	fetched.SetLastStableOffset("orders", 0, 100)
	fetched.GetBlock("orders", 0).HighWaterMarkOffset = 100
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"FetchRequest": sarama.NewMockWrapper(fetched),
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 1, MaxVersion: 4}, {ApiKey: 2, MaxVersion: 6}, {ApiKey: 3, MaxVersion: 11}, {ApiKey: 9, MaxVersion: 7}, {ApiKey: 15, MaxVersion: 5}, {ApiKey: 16, MaxVersion: 4}, {ApiKey: 18, MaxVersion: 3}, {ApiKey: 35, MaxVersion: 4},
		}),
		"DescribeLogDirsRequest": sarama.NewMockDescribeLogDirsResponse(t).SetLogDirs("/data", map[string]int{"orders": 1}),
		"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetController(1).
			SetLeader("orders", 0, 1).SetLeader("clicks", 0, 1).SetLeader("lost", 0, -1).SetLeader("weir-verify", 0, 1),
		"ListGroupsRequest":  sarama.NewMockListGroupsResponse(t).AddGroup("billing", "consumer").AddGroup("mail", "consumer").AddGroup("done", "consumer").AddGroup("weir-verify-1700000000-0", "consumer"),
		"OffsetFetchRequest": offsets,
		"DescribeGroupsRequest": sarama.NewMockDescribeGroupsResponse(t).AddGroupDescription("mail", &sarama.GroupDescription{
			GroupId: "mail", State: "Stable", ProtocolType: "consumer", Members: map[string]*sarama.GroupMemberDescription{"m": {MemberAssignment: assignment}},
		}),
		"OffsetRequest": sarama.NewMockOffsetResponse(t).
			SetOffset("orders", 0, sarama.OffsetOldest, 20).SetOffset("orders", 0, sarama.OffsetNewest, 100).
			SetOffset("clicks", 0, sarama.OffsetOldest, 0).SetOffset("clicks", 0, sarama.OffsetNewest, 50).
			SetOffset("weir-verify", 0, sarama.OffsetOldest, 0).SetOffset("weir-verify", 0, sarama.OffsetNewest, 50),
	})
	return Settings{Brokers: []Server{{"a", b.Addr()}, {"b", "127.0.0.1:1"}}, Interval: time.Second, MetricsAddress: "127.0.0.1:0"}
}

func TestLag_CoversActiveAndInactiveGroups(t *testing.T) {
	w, err := newWatcher(brokers(t))
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	w.poll(time.Now().Add(-time.Minute))
	v := w.poll(time.Now())
	if !v.Brokers["a"] || v.Brokers["b"] {
		t.Errorf("got brokers %v, want a alone", v.Brokers)
	}
	if v.Cluster == nil || v.Cluster.Partitions != 4 || v.Cluster.Offline != 1 || !v.Cluster.Controller {
		t.Errorf("got cluster %+v", v.Cluster)
	}
	if len(v.Lags) != 3 {
		t.Fatalf("got %+v, want all groups in orders, and not that of a check", v.Lags)
	}
	if got, want := v.Lags[1], (Lag{Group: "done", Topic: "orders"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	v.Lags = append(v.Lags[:1], v.Lags[2])
	// Retention has deleted 10 of billing's 90 unconsumed records.
	for i, want := range []Lag{{Group: "billing", Topic: "orders", Records: 80}, {Group: "mail", Topic: "orders", Records: 5}} {
		got := v.Lags[i]
		if got.OldestAge < time.Minute || got.OldestAge > 2*time.Minute {
			t.Errorf("%s is %s behind, want a minute", got.Group, got.OldestAge)
		}
		got.OldestAge = 0
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestFlags_RejectsInvalidValues(t *testing.T) {
	for flags, want := range map[string]int{
		"--brokers=a=10.0.0.1:9092,b=[fd00::1]:9092 --members=a=3001": program.ExitOK,
		"": program.ExitUsage, "--brokers=10.0.0.1:9092": program.ExitUsage, "--brokers=a=10.0.0.1": program.ExitUsage,
		"--brokers=a=10.0.0.1:9092 --interval=1ms": program.ExitUsage, "--brokers=a=10.0.0.1:9092 --members=a": program.ExitUsage,
	} {
		if got := Main(t.Context(), append([]string{"--check"}, strings.Fields(flags)...), io.Discard, io.Discard); got != want {
			t.Errorf("%q: exit code %d, want %d", flags, got, want)
		}
	}
}

func TestRun_ServesMetricsAfterFirstPoll(t *testing.T) {
	s := brokers(t)
	s.MetricsAddress = "127.0.0.1:19393"
	go func() { _ = Run(t.Context(), s, program.Logger(io.Discard)) }()
	deadline := time.Now().Add(10 * time.Second)
	for {
		text := ""
		if resp, err := http.Get("http://" + s.MetricsAddress + "/metrics"); err == nil {
			body, _ := io.ReadAll(resp.Body)
			resp.Body.Close()
			text = string(body)
		}
		if strings.Contains(text, `weir_broker_up{instance="b"} 0`) && strings.Contains(text, `weir_group_lag_records{group="billing",topic="orders"} 80`) &&
			strings.Contains(text, "\nweir_brokers_up_min 1\n") && strings.Contains(text, "\nweir_partitions_offline_max 1\n") {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("after 10 s the page is\n%s", text)
		}
		time.Sleep(50 * time.Millisecond)
	}
}
