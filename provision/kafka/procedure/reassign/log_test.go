package reassign

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
)

// recordHosts holds the copies of two machines, in a cluster that reports only its ID.
type recordHosts struct {
	Conn
	clusterID string
	files     sync.Map
}

func (h *recordHosts) View(context.Context) (cluster.View, error) {
	return cluster.View{ClusterID: h.clusterID}, nil
}

// workstation returns a session with its own directory, which loses its connections once cut is set.
func (h *recordHosts) workstation(t *testing.T) (s *Session, cut *atomic.Bool) {
	cut = new(atomic.Bool)
	run := func(_ context.Context, machine string, script remote.Script) (result remote.Result, _ error) {
		if cut.Load() {
			return result, errors.New("unreachable")
		}
		if script.Stdin != nil {
			text, _ := io.ReadAll(script.Stdin)
			h.files.Store(machine, text)
		} else if text, found := h.files.Load(machine); found {
			result.Stdout = text.([]byte)
		}
		return result, nil
	}
	return &Session{Conn: h, Store: Store{Dir: t.TempDir(), Machines: []string{"a", "b"}, Run: run}}, cut
}

var unfinished = Record{Moves: []Move{{Topic: "t", From: []int32{1}, To: []int32{2}}}, Throttles: []Throttle{{Broker: 1, Name: adminapi.LeaderRate, Value: "5"}}}

// replaceRecord opens a log that must have one record, and writes another.
func replaceRecord(t *testing.T, s *Session, want, next Record) *Log {
	t.Helper()
	log, got, err := OpenLog(t.Context(), s, func(string) {})
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, %v; want %+v", got, err, want)
	}
	if err := log.Write(next); err != nil {
		t.Fatal(err)
	}
	return log
}

func TestLog_AnotherWorkstationResumesOnlyAfterAKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts := &recordHosts{clusterID: "one"}
		first, cut := hosts.workstation(t)
		second, _ := hosts.workstation(t)
		log := replaceRecord(t, first, Record{}, unfinished)
		for _, s := range []*Session{first, second} {
			if _, _, err := OpenLog(t.Context(), s, func(string) {}); !errors.As(err, new(*BusyError)) {
				t.Fatalf("during the run: got %v, want a BusyError", err)
			}
		}
		cut.Store(true)
		log.Close()
		replaceRecord(t, second, unfinished, Record{}).Close()
		cut.Store(false)
		if got := first.ReadRecord(t.Context()); !got.Empty() {
			t.Errorf("got the outdated local copy %+v, want an empty record", got)
		}
	})
}

func TestLog_ReadsTheFileOfEarlierVersions(t *testing.T) {
	s, cut := (&recordHosts{clusterID: "one"}).workstation(t)
	cut.Store(true)
	const released = `{"moves":[{"topic":"t","id":0,"from":[1],"to":[2]}],"throttles":[{"broker":1,"name":"leader.replication.throttled.rate","value":"5"}]}`
	file := filepath.Join(s.Store.Dir, "reassign.json")
	if err := os.WriteFile(file, []byte(released), 0o600); err != nil {
		t.Fatal(err)
	}
	replaceRecord(t, s, unfinished, Record{}).Close()
	if _, err := os.Stat(file); !os.IsNotExist(err) {
		t.Errorf("got %v for the file of a finished run, want it removed", err)
	}
}

func TestLog_IgnoresForeignRecords(t *testing.T) {
	for name, r := range map[string]storedRecord{
		"another cluster": {Record: unfinished, ClusterID: "earlier"},
		"another config":  {Record: Record{Throttles: []Throttle{{Topic: "t", Name: "retention.ms", Value: "-1"}}}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := (&recordHosts{clusterID: "one"}).workstation(t)
			r.Updated = time.Now()
			if _, err := s.Store.copies().Write(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			replaceRecord(t, s, Record{}, Record{}).Close()
		})
	}
}

func TestLog_KeepsCordonAcrossBatches(t *testing.T) {
	s, _ := new(recordHosts).workstation(t)
	cordon := []Throttle{{Broker: 1, Name: adminapi.Cordoned, Value: adminapi.AllLogDirs}}
	log := replaceRecord(t, s, Record{}, Record{})
	if err := errors.Join(log.hold(nil, cordon), log.Write(unfinished), log.Write(Record{}), log.Close()); err != nil {
		t.Fatal(err)
	}
	log = replaceRecord(t, s, Record{Throttles: cordon}, Record{Throttles: cordon})
	defer log.Close()
	if err := log.hold(cordon, nil); err != nil || !s.ReadRecord(t.Context()).Empty() {
		t.Errorf("after the release: got %v and %+v, want an empty record", err, s.ReadRecord(t.Context()))
	}
}
