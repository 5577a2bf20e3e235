package restartgate

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

// A node that was removed keeps its data, including a vote for itself with which Kafka would not start.
func TestPrepare_ClearsVoteOfReturningNode(t *testing.T) {
	const leaderIsOther = `{"leaderId":9,"leaderEpoch":7,"votedId":%d,"votedDirectoryId":"E14Z6c6lThuohwzO9AQaiA","data_version":1}`
	for _, c := range []struct {
		name                          string
		dedicated, voter, down, clear bool
	}{
		{name: "combined mode", clear: true},
		{name: "dedicated controller", dedicated: true, clear: true},
		{name: "still a voter", voter: true},
		{name: "quorum unknown", down: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			spec := kafkatest.Combined("4.4.0").WithDefaults()
			if c.dedicated {
				spec = kafkatest.Dedicated().WithDefaults()
			}
			returning := spec.ExpectedVoters()[2]
			fake := &kafkatest.Fake{Running: spec}
			switch {
			case c.down:
				fake.Down = []string{"m1", "m2", "m3"}
			case c.dedicated:
				fake.Running.Controllers = spec.Controllers[:2]
			case !c.voter:
				fake.Running.Brokers = spec.Brokers[:2]
			}
			r := Roll{Admin: fake.Start(t, kafka.VersionOrDefault(spec.Version).In(kafka.KRaft)), Brokers: map[string]int32{}, Disks: map[string]storage.Disk{}}
			r.Mode, r.Formats = ManagedVoters, storage.Formats(spec)
			for _, n := range spec.Nodes() {
				r.Disks[n.Machine] = storage.Disk{Machine: fake.Machine(n.Machine), Dir: spec.Layout.DataDir, Config: spec.ConfigFile()}
				if n.IsBroker() {
					r.Brokers[n.Machine] = n.ID
				}
			}
			dir := t.TempDir()
			kafkatest.Write(t, dir, fmt.Sprintf("meta.properties cluster.id=AAAAAAAAAAAAAAAAAAAAAQ\nnode.id=%d\n", returning.ID),
				"__cluster_metadata-0/0.log records", "__cluster_metadata-0/quorum-state "+fmt.Sprintf(leaderIsOther, returning.ID))
			disk := storage.Disk{Machine: remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: returning.Machine})), Dir: dir, Config: dir + "/none"}
			prepare := r.Prepare
			if c.dedicated {
				gates := NewDedicated(spec, r, nil)
				gates.Quorum.Disks[returning.Machine], prepare = disk, gates.Prepare
			} else {
				r.Disks[returning.Machine] = disk
			}

			if err := prepare(t.Context(), []string{returning.Machine}); err != nil {
				t.Fatal(err)
			}
			state, err := os.ReadFile(dir + "/__cluster_metadata-0/quorum-state")
			if err != nil || strings.Contains(string(state), `"votedId":-1,`) != c.clear {
				t.Errorf("got %s and %v, want the vote cleared: %t", state, err, c.clear)
			}
		})
	}
}
