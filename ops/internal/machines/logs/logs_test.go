package logs

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestParse(t *testing.T) {
	for _, c := range []struct {
		name, line string
		want       Entry
		is         bool
	}{
		{"service message", `{"__REALTIME_TIMESTAMP":"1000000","_SYSTEMD_UNIT":"weir-kafka.service","MESSAGE":"hello"}`,
			Entry{time.Unix(1, 0).UTC(), "m", "weir-kafka", "hello"}, true},
		{"systemd message about a service", `{"__REALTIME_TIMESTAMP":"1000001","_SYSTEMD_UNIT":"init.scope","UNIT":"weir-kafka.service","MESSAGE":"Started"}`,
			Entry{time.UnixMicro(1000001).UTC(), "m", "weir-kafka", "Started"}, true},
		{"binary message", `{"__REALTIME_TIMESTAMP":"0","MESSAGE":[104,105,255]}`, Entry{time.Unix(0, 0).UTC(), "m", "", "hi?"}, true},
		{"oversized message", `{"__REALTIME_TIMESTAMP":"0","MESSAGE":null}`, Entry{time.Unix(0, 0).UTC(), "m", "", ""}, true},
		{"missing timestamp", `{"MESSAGE":"x"}`, Entry{}, false},
		{"not an entry", `-- No entries --`, Entry{}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, is := parse("m", c.line)
			if is != c.is || is && got != c.want {
				t.Errorf("got %+v, %v; want %+v", got, is, c.want)
			}
		})
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"__REALTIME_TIMESTAMP":"1","MESSAGE":[1,-2,300]}`)
	f.Fuzz(func(t *testing.T, line string) {
		if e, ok := parse("m", line); ok && e.Machine != "m" {
			t.Errorf("%q is of machine %q", line, e.Machine)
		}
	})
}

func TestSince(t *testing.T) {
	now := time.Date(1970, 1, 2, 12, 0, 0, 0, time.FixedZone("", 3600)) // the machines may be in a different time zone
	for text, want := range map[string]string{
		"": "", "15m": "-900s", "7d": "-7d", "-1week": "-1week", "1 hour ago": "1 hour ago",
		"today": "@82800", "yesterday": "@-3600", "1970-01-01 01:01": "@60", "1970-01-01T00:01:00Z": "@60",
	} {
		if got, err := Since(text, now); got != want || err != nil {
			t.Errorf("Since(%q) is %q, %v; want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"-5m", "--vacuum-size=1", "a\nb", "30"} {
		if got, err := Since(text, now); err == nil {
			t.Errorf("Since(%q) is %q, want an error", text, got)
		}
	}
}

// connectionResult is a fake machine that runs scripts but fails every dial.
type connectionResult struct{ *remotetest.Runner }

func (connectionResult) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("nowhere")
}

func session(t *testing.T, responses map[string]remotetest.Responder) *opsconn.Session {
	t.Helper()
	c := inventory.Cluster{Name: "test", Kafka: &inventory.Kafka{Unit: "weir-kafka.service", Brokers: map[string]int32{}}}
	for _, m := range []string{"a", "b", "c"} {
		c.Machines = append(c.Machines, inventory.Machine{Name: m, Host: remote.Host{Name: m}})
		c.Kafka.Brokers[m] = 1
	}
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{
		Network: networktest.New(t),
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			return connectionResult{remotetest.New(h.Name).On(remotetest.Any(), responses[h.Name])}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func lines(all ...string) string {
	var b strings.Builder
	for _, line := range all {
		at, text, _ := strings.Cut(line, " ")
		b.WriteString(`{"__REALTIME_TIMESTAMP":"` + at + `","_SYSTEMD_UNIT":"weir-kafka.service","MESSAGE":"` + text + `"}` + "\n")
	}
	return b.String()
}

func query(c inventory.Cluster, n int) Query {
	return Query{Machines: []string{"a", "b", "c"}, Lines: n, Units: func(m string) []string { return Declared(c, m, "") }}
}

func TestRead_MergesJournalsDespiteUnreachableMachine(t *testing.T) {
	s := session(t, map[string]remotetest.Responder{
		"a": remotetest.Stdout(lines("10 one", "30 three", "50 five")),
		"b": remotetest.Stdout(lines("20 two", "40 four")),
		"c": remotetest.Unreachable(errors.New("no route")),
	})
	got, cut, failed := Read(t.Context(), s, query(s.Cluster, 2))
	var messages []string
	for _, e := range got {
		messages = append(messages, e.Machine+" "+e.Message)
	}
	if want := []string{"b two", "a three", "b four", "a five"}; !slices.Equal(messages, want) {
		t.Errorf("got %q, want %q: the newest two of each", messages, want)
	}
	if !slices.Equal(cut, []string{"a"}) {
		t.Errorf("%v are said to have more, want a", cut)
	}
	if len(failed) != 1 || failed[0].Machine != "c" || !strings.Contains(failed[0].Err.Error(), "no route") {
		t.Errorf("got failures %v, want that of c", failed)
	}
}

func TestFollow_NamesMachineWhoseJournalEnded(t *testing.T) {
	s := session(t, map[string]remotetest.Responder{"b": remotetest.Stdout(lines("10 one"))})
	q := query(s.Cluster, 1)
	q.Machines = []string{"b"}
	var got []string
	err := Follow(t.Context(), s, q, func(Entry) {}, func(f Failure) { got = append(got, f.Err.Error()) })
	if want := []string{"machine b: the journal stream ended unexpectedly"}; !errors.Is(err, ErrNoMachinesLeft) || !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q and %v", got, err, want, ErrNoMachinesLeft)
	}
}

func TestMerge_SortsByTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		entries, ends := make(chan Entry), make(chan Failure)
		var shown []string
		var lost []string
		done := make(chan error)
		go func() {
			done <- merge(t.Context(), 2, entries, ends,
				func(e Entry) { shown = append(shown, e.Message) }, func(f Failure) { lost = append(lost, f.Machine) })
		}()
		for _, at := range []int64{2, 1} {
			entries <- Entry{At: time.Unix(at, 0), Message: time.Unix(at, 0).UTC().Format("05")}
		}
		ends <- Failure{"a", errors.New("gone")} // also flushes the buffered entries
		entries <- Entry{At: time.Unix(3, 0), Message: "03"}
		ends <- Failure{"b", errors.New("gone")}
		if err := <-done; !errors.Is(err, ErrNoMachinesLeft) {
			t.Errorf("got %v, want that nobody is left", err)
		}
		if !slices.Equal(shown, []string{"01", "02", "03"}) || !slices.Equal(lost, []string{"a", "b"}) {
			t.Errorf("shown %q, lost %q", shown, lost)
		}
	})
}

// A journal that ends because of an interrupt must not be reported as a lost machine.
func TestMerge_CancellationIsNotFailure(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range 100 { // both select cases are ready, so repeat to hit each of them
		ends := make(chan Failure, 1)
		ends <- Failure{"a", context.Canceled}
		lost := func(f Failure) { t.Errorf("lost machine %s", f.Machine) }
		if err := merge(ctx, 1, nil, ends, func(Entry) {}, lost); err != nil {
			t.Fatal(err)
		}
	}
}

func TestScript_QuotesArguments(t *testing.T) {
	for _, follow := range []bool{false, true} {
		got := Query{Since: "it's", Lines: 5}.script([]string{"a; rm.service"}, follow)
		for _, want := range []string{`'a; rm.service'`, remote.Quote("it's")} {
			if !strings.Contains(got, want) {
				t.Errorf("want %q in\n%s", want, got)
			}
		}
	}
}

func TestScript_JournalctlArguments(t *testing.T) {
	for _, c := range []struct {
		name   string
		query  Query
		follow bool
		want   []string
	}{
		{"the newest lines, plus one to detect truncation", Query{Lines: 5}, false, []string{"--lines 6"}},
		{"recent lines, then follow", Query{Lines: 5}, true,
			[]string{"--until @1700000000123456us --lines 5", "--follow --since @1700000000123457us"}},
		{"lines since a time, then follow", Query{Since: "-60s", Lines: 5}, true,
			[]string{"--since -60s --until @1700000000123456us --lines 5", "--follow --since @1700000000123457us"}},
		{"follow only", Query{}, true, []string{"--follow --since @1700000000123457us"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			bin := t.TempDir()
			for name, text := range map[string]string{"journalctl": `echo "$*"`, "date": "echo 1700000000123456789"} {
				if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			command := exec.Command("sh", "-c", c.query.script([]string{"k.service"}, c.follow))
			command.Env = []string{"PATH=" + bin}
			out, err := command.CombinedOutput()
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			const head = "--no-pager --quiet --output json --output-fields MESSAGE,_SYSTEMD_UNIT,UNIT --unit k.service "
			if want := head + strings.Join(c.want, "\n"+head) + "\n"; string(out) != want {
				t.Errorf("journalctl was called with\n%swant\n%s", out, want)
			}
		})
	}
}
