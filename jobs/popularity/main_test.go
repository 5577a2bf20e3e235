package popularity

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/behavior"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/store"
)

func TestCommandLine_InvalidUsageExitsWithCode2(t *testing.T) {
	for _, c := range []struct{ name, args, want string }{
		{"a server without a port", "--bootstrap-server here", "host:port"},
		{"two weights", "--weights 1,2", "three comma-separated decimals"},
		{"half a minute", "--keep-minutes 30s", "must be a whole number of minutes"},
		{"fractional hours", "--keep-hours 90m", "must be a whole number of hours"},
		{"retention above the maximum", "--keep-hours 30000h", "must be a whole number of hours"},
		{"a window beyond the retention", "--window 3h --keep-hours 0", "--window 3h0m0s"},
		{"a window with fractional minutes", "--window 90s", "must be a whole number of minutes"},
		{"no interval", "--interval 0s", "at least 10ms"},
		{"a top of zero", "--top 0", "at least 1"},
		{"the same input and output topic", "--topic a --snapshot-topic a", "must all be different"},
		{"no state directory", "--state-dir=", "--state-dir"},
		{"an unsupported database", "--store mysql://here/db", "postgres://"},
		{"an unknown time zone", "--time-zone Nowhere", "Asia/Shanghai"},
		{"a half-life of half an hour", "--half-life 30m", "must be a whole number of hours"},
		{"an external address without an access mode", "--http-address :9480", "set --http-access to token or public"},
		{"an invalid access mode", "--http-address :9480 --http-access all", "must be public or token"},
		{"an HTTP address without a port", "--http-address here --http-access public", "expected host:port"},
		{"a position without a choice", "--from latest", "--from requires"},
		{"an invalid position", "--rebuild --from yesterday", "expected earliest, latest"},
		{"both choices", "--rebuild --keep-totals", "cannot be combined"},
		{"an argument", "here", "unexpected argument"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out, stderr bytes.Buffer
			code := Main(t.Context(), strings.Fields(c.args), &out, &stderr)
			if code != 2 || !strings.Contains(stderr.String(), c.want) {
				t.Errorf("%s: exit %d, stderr %q; want 2 and %q", c.args, code, &stderr, c.want)
			}
		})
	}
}

func TestPrintTop_MatchesArticleFormat(t *testing.T) {
	l := newLedger(t, t.TempDir(), 0)
	apply(t, l, 0, chunkOf(t, 0, "page37|5|1.5119122|-1", "page001.html|1|0.5|1"))
	commit(t, l)
	var out bytes.Buffer
	if err := printTop(&out, time.UnixMilli(1795408203148), top(t, l, 10, 0)); err != nil {
		t.Fatal(err)
	}
	const want = `-------------------------------------------
Time: 1795408203148 ms
-------------------------------------------
(page37,4.20952976)
(page001.html,2.2)

`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}

func TestCheckSameTopic_RejectsStateOfAnotherTopic(t *testing.T) {
	id := store.Identity{ClusterID: "c", Topic: "t", TopicID: "i"}
	for _, c := range []struct {
		name  string
		topic kafkaclient.Topic
		want  string
	}{
		{"the same topic", kafkaclient.Topic{ClusterID: "c", Name: "t", ID: "i"}, ""},
		{"brokers that report no ids", kafkaclient.Topic{Name: "t"}, ""},
		{"another name", kafkaclient.Topic{ClusterID: "c", Name: "u", ID: "i"}, "belongs to topic t, not u"},
		{"another cluster", kafkaclient.Topic{ClusterID: "d", Name: "t", ID: "i"}, "but this is cluster d"},
		{"a recreated topic", kafkaclient.Topic{ClusterID: "c", Name: "t", ID: "j"}, "a deleted topic named t"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := checkSameTopic(id, c.topic)
			var refusal *RefusalError
			if c.want == "" && err != nil {
				t.Fatal(err)
			}
			if c.want != "" && (!errors.As(err, &refusal) || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "--rebuild")) {
				t.Errorf("got %v, want a refusal with %q and advice", err, c.want)
			}
		})
	}
}

func TestCheckPartitions_RejectsMissingPartition(t *testing.T) {
	l := map[int32]store.Position{0: {}, 3: {}}
	if err := checkPartitions(l, kafkaclient.Topic{Name: "t", Partitions: []int32{0, 1, 3}}); err != nil {
		t.Error(err)
	}
	if err := checkPartitions(l, kafkaclient.Topic{Name: "t", Partitions: []int32{0, 1, 2}}); err == nil || !strings.Contains(err.Error(), "partition 3") {
		t.Errorf("got %v, want a refusal that names partition 3", err)
	}
}

func TestLostStateError_IncludesCommittedOffset(t *testing.T) {
	err := lostStateError(group{name: "g", topic: "t"}, map[int32]int64{2: 7, 1: 5})
	if text := err.Error(); !strings.Contains(text, "group g") || !strings.Contains(text, "(partition 1, offset 5)") {
		t.Error(text)
	}
}

func TestDeadLetterMessage_IncludesOrigin(t *testing.T) {
	o := &publisher{deadLetterTopic: "t.dead-letter", inputTopic: "t"}
	m := o.deadLetterMessage(store.DeadLetter{Partition: 2, Offset: 41, Time: 1000, Reason: behavior.ReasonStay, Size: 9})
	key, _ := m.Key.Encode()
	value, _ := m.Value.Encode()
	if m.Topic != "t.dead-letter" || string(key) != "2/41" || value == nil {
		t.Errorf("topic %s key %s value %v", m.Topic, key, value)
	}
	headers := map[string]string{}
	for _, h := range m.Headers {
		headers[string(h.Key)] = string(h.Value)
	}
	for key, want := range map[string]string{
		"weir-reason": "bad-stay", "weir-topic": "t", "weir-partition": "2", "weir-offset": "41",
		"weir-timestamp": "1000", "weir-cut-from-bytes": "9",
	} {
		if headers[key] != want {
			t.Errorf("header %s is %q, want %q", key, headers[key], want)
		}
	}
}

func counter() prometheus.Counter { return prometheus.NewCounter(prometheus.CounterOpts{Name: "n"}) }

func TestDelivery_RejectsOffersWhileRetrying(t *testing.T) {
	attempts, release := make(chan int), make(chan error)
	c := newDelivery("things", func(_ context.Context, item int) error { attempts <- item; return <-release }, counter(), discardLogger())
	go c.run(t.Context())
	c.submit(1)
	<-attempts
	if c.idle() || c.offer(2) {
		t.Error("a busy delivery took another thing")
	}
	release <- errors.New("no")
	if item := <-attempts; item != 1 {
		t.Errorf("tried again with %d, want 1", item)
	}
	release <- nil
	go func() { <-attempts; release <- nil }()
	if !c.flush(t.Context(), 3) {
		t.Error("the last thing was not delivered")
	}
}

func TestDelivery_IdleAfterAllItemsAreDelivered(t *testing.T) {
	attempts, release := make(chan int), make(chan error)
	c := newDelivery("things", func(_ context.Context, item int) error { attempts <- item; return <-release }, counter(), discardLogger())
	if !c.idle() {
		t.Error("nothing was given, and something is on its way")
	}
	go c.run(t.Context())
	c.submit(1)
	<-attempts
	if c.idle() || c.offer(2) {
		t.Error("what is being delivered counts as delivered")
	}
	release <- nil
	for deadline := time.Now().Add(10 * time.Second); !c.idle(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("what was delivered is still on its way")
		}
	}
}

func TestDeadLetters_CheckedForDuplicatesUntilVerified(t *testing.T) {
	o := &publisher{verified: map[int32]bool{}}
	letters := []store.DeadLetter{{Partition: 1, Offset: 1}, {Partition: 2, Offset: 1}}
	want := func(what string, n int) {
		t.Helper()
		if got := o.unverified(letters); len(got) != n {
			t.Errorf("%s: %d letters may have arrived, want %d", what, len(got), n)
		}
	}
	want("after a start", 2)
	o.markVerified(letters[:1])
	want("one partition's were all sent", 1)
	o.forget(1)
	want("it was given to another instance", 2)
	o.markVerified(letters)
	want("all were sent", 0)
	o.resetVerified()
	want("after an error", 2)
}

func TestEngine_WarnsAboutSlowTick(t *testing.T) {
	var out bytes.Buffer
	e := &engine{settings: Settings{Interval: time.Second}, log: slog.New(slog.NewTextHandler(&out, nil))}
	e.warnIfSlow(time.Second)
	if out.Len() > 0 {
		t.Errorf("warned of an interval's time: %s", &out)
	}
	e.warnIfSlow(1500 * time.Millisecond)
	if !strings.Contains(out.String(), "took longer than the interval") || !strings.Contains(out.String(), "took=1.5s interval=1s") {
		t.Errorf("said %q", &out)
	}
}

func TestProgress_String(t *testing.T) {
	var p Progress
	want := func(text string) {
		t.Helper()
		if got := p.String(); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
	want("starting")
	p.expect(4)
	p.page()
	want("restoring: 1 of 4 pages (25%)")
	p.bucket()
	want("restoring: 1 of 4 pages (25%), 1 time bucket entries")
}

func TestLatestDelivery_LeavesOutSupersededItems(t *testing.T) {
	delivered, release := make(chan int), make(chan error)
	c := newLatest("things", func(_ context.Context, item int) error { delivered <- item; return <-release }, counter(), discardLogger())
	go c.run(t.Context())
	c.update(1)
	<-delivered
	for item := 2; item <= 4; item++ { // update must not block while the delivery is busy
		c.update(item)
	}
	release <- nil
	if item := <-delivered; item != 4 {
		t.Errorf("the latest was 4, it delivers %d", item)
	}
	go func() { release <- nil }()
	go func() { <-delivered; release <- nil }()
	if !c.flush(t.Context(), 5) {
		t.Error("the last thing was not delivered")
	}
}

func TestDelivery_FailuresDoNotBlockShutdown(t *testing.T) {
	c := newDelivery("things", func(context.Context, int) error { return errors.New("no") }, counter(), discardLogger())
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	go c.run(ctx)
	if c.flush(ctx, 1) && ctx.Err() == nil {
		t.Error("delivered what cannot be delivered")
	}
}

func TestAwaitRoom_BlocksUntilCommit(t *testing.T) {
	for name, bad := range map[string][]string{
		"many invalid records":  make([]string, maxLetters),
		"large invalid records": oversizedRecords(100),
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t, t.TempDir(), 0)
			apply(t, l, 0, chunkOf(t, 0, bad...))
			waited := make(chan error)
			go func() { waited <- l.Shard(0).AwaitRoom(t.Context()) }()
			select {
			case err := <-waited:
				t.Fatalf("did not wait: %v", err)
			case <-time.After(20 * time.Millisecond):
			}
			<-l.commitNow
			commit(t, l)
			if err := <-waited; err != nil {
				t.Error(err)
			}
		})
	}
}

func TestCallWithTimeout_AbandonsBlockedCall(t *testing.T) {
	never := make(chan struct{})
	defer close(never)
	if ended, err := callWithTimeout(10*time.Millisecond, func() error { <-never; return nil }); ended || err != nil {
		t.Errorf("ended: %t, %v; want that it did not", ended, err)
	}
	problem := errors.New("no")
	if ended, err := callWithTimeout(time.Minute, func() error { return problem }); !ended || !errors.Is(err, problem) {
		t.Errorf("ended: %t, %v; want that it did, with its error", ended, err)
	}
}
