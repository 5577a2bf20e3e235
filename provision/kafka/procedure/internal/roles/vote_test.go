package roles

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/remote/remotetest"
)

func TestOwnVote_IsClearedOnlyAfterLeavingTheQuorum(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	const directory, none = "E14Z6c6lThuohwzO9AQaiA", "AAAAAAAAAAAAAAAAAAAAAA"
	state := func(leader, voted int, directory string) string {
		return fmt.Sprintf(`{"leaderId":%d,"leaderEpoch":7,"votedId":%d,"votedDirectoryId":%q,"data_version":1}`, leader, voted, directory)
	}
	for _, c := range []struct {
		name          string
		leader, voted int
		voter         int32
		cleared       bool
	}{
		{"lost the election", 2, 1, 2, true},
		{"lost to a node with a longer ID", 12, 1, 12, true},
		{"still a voter", 2, 1, 1, false},
		{"voted for another node", 12, 12, 12, false},
		{"no leader is known", -1, 1, 2, false},
		{"was the leader", 1, 1, 2, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			config, file := filepath.Join(dir, "server.properties"), filepath.Join(dir, "__cluster_metadata-0", "quorum-state")
			want := state(c.leader, c.voted, directory)
			if err := os.Mkdir(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			for path, content := range map[string]string{config: "process.roles=broker\n", file: want} {
				if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			change := changeTo(layout(1, "", "2"))
			change.Roll.Disks = map[string]storage.Disk{"m1": {Machine: machine, Dir: dir, Config: config}}
			v := cluster.View{Quorum: &adminapi.Quorum{Voters: []adminapi.QuorumReplica{{ID: c.voter}}}}

			planned := func() bool {
				s, _ := change.inspect(t.Context(), nil)
				return slices.Contains(change.described(s, v).Plan().ClearVotes, "m1")
			}
			if got := planned(); got != c.cleared {
				t.Errorf("got a step: %t, want %t", got, c.cleared)
			}
			if err := change.Roll.ClearVotes(t.Context(), v, "m1", "m2"); err != nil {
				t.Fatal(err)
			}
			if c.cleared {
				want = state(c.leader, -1, none)
			}
			if got, err := os.ReadFile(file); err != nil || string(got) != want {
				t.Errorf("got %s and %v, want %s", got, err, want)
			}
			if planned() {
				t.Error("the vote is still reported, so the change would not converge")
			}
		})
	}
}
