package restartgate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

// diskOf returns a Disk for a broker whose log directory changes from was to dir.
func diskOf(t *testing.T, dir, was string) storage.Disk {
	t.Helper()
	config := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(config, []byte("log.dirs="+was+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return storage.Disk{Machine: remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"})), Dir: dir, Config: config, PreviousDirs: []string{was}}
}

func TestCanStop_RejectsDirectoryChangeThatLosesOnlyReplica(t *testing.T) {
	was, next := t.TempDir(), t.TempDir()
	kafkatest.MarkUsed(t, was, time.Now())
	r := Roll{Admin: kafkatest.Broker(t, []int32{1}, []int32{1}, 7), Brokers: map[string]int32{"m1": 1}}
	for _, c := range []struct {
		name, dir string
		refused   bool
	}{{"the same directory", was, false}, {"an empty one", next, true}} {
		r.Disks = map[string]storage.Disk{"m1": diskOf(t, c.dir, was)}
		err := r.CanStop(t.Context(), "m1")
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "there is no other replica of t-0") {
			t.Errorf("%s: got %v, want it refused: %t", c.name, err, c.refused)
		}
	}
}

func TestMayStart_ErrorDescribesOtherReplicas(t *testing.T) {
	empty := t.TempDir()
	r := Roll{
		Admin: kafkatest.Broker(t, []int32{0, 1, 2}, []int32{0}, 1000), Brokers: map[string]int32{"m0": 0, "m1": 1, "m2": 2}, Stack: "s",
		Disks: map[string]storage.Disk{"m0": diskOf(t, empty, empty)},
	}
	_, err := r.MayStart(t.Context(), []rollout.Start{{Machine: "m0"}})
	want := "broker 0 would start on m0 without its data, and there is no other in-sync replica of t-0 (broker 1 has 1000 records, broker 2 could not be checked: the broker is not running); " +
		"first start broker 2, which may have more records, with `ops exec --stack s --machine m2 --root -- systemctl start weir-kafka.service`; " +
		"then restore the broker's data, or elect an out-of-sync replica and lose the records it is missing with `ops topic elect --unclean t --stack s`, then try again"
	if err == nil || err.Error() != want {
		t.Errorf("got  %v\nwant %s", err, want)
	}
}
