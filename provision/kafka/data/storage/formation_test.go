package storage

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

const voters = "1@a:9093,2@b:9093,3@c:9093"

func TestForm(t *testing.T) {
	begun, err := newCluster(bytes.NewReader(make([]byte, 64)), voters)
	if err != nil {
		t.Fatal(err)
	}
	empty := func(machine string) Observation { return Observation{Machine: machine, ID: 1} }
	has := func(machine string, cluster string, records bool) Observation {
		return Observation{Machine: machine, ID: 1, Formatted: true, nodeID: "1", Cluster: cluster, Records: records, Installed: records, data: "/srv/kafka"}
	}
	lost := func(machine string) Observation { return Observation{Machine: machine, ID: 1, Installed: true} }
	moves := func(machine string) Observation {
		return Observation{Machine: machine, ID: 1, Installed: true, Records: true, removedDirCluster: "X"}
	}
	for _, c := range []struct {
		name    string
		nodes   []Observation
		voters  string
		want    Formation
		refused string
	}{
		{"a new cluster", []Observation{empty("a"), empty("b"), empty("c")}, voters, Formation{Unformatted: []string{"a", "b", "c"}}, ""},
		{"an interrupted installation", []Observation{has("a", begun, false), empty("b"), empty("c")}, voters, Formation{Cluster: begun, Unformatted: []string{"b", "c"}}, ""},
		{"an interrupted installation with a different machine", []Observation{has("a", begun, false), empty("b"), empty("d")}, "1@a:9093,2@b:9093,3@d:9093",
			Formation{Cluster: begun, Unformatted: []string{"b", "d"}}, "partially formatted with different machines"},
		{"a running cluster", []Observation{has("a", "X", true), has("b", "X", true), has("c", "X", true)}, voters, Formation{Cluster: "X", HasMetadata: true}, ""},
		{"one disk lost", []Observation{has("a", "X", true), has("b", "X", true), lost("c")}, voters, Formation{Cluster: "X", HasMetadata: true, Unformatted: []string{"c"}}, ""},
		{"all directories change", []Observation{moves("a"), moves("b"), moves("c")}, voters, Formation{Cluster: "X", HasMetadata: true, Unformatted: []string{"a", "b", "c"}}, ""},
		{"all disks lost", []Observation{lost("a"), lost("b"), lost("c")}, voters, Formation{Unformatted: []string{"a", "b", "c"}}, "remount the disks"},
		{"two clusters", []Observation{has("a", "X", true), has("b", "Y", true)}, voters, Formation{HasMetadata: true, Cluster: "Y"}, "X in a:/srv/kafka, Y in b:/srv/kafka"},
		{"a reused server", []Observation{has("a", "X", true), has("b", "X", true), has("c", "Y", true)}, voters, Formation{HasMetadata: true, Cluster: "Y"},
			"(X in a:/srv/kafka and b:/srv/kafka, Y in c:/srv/kafka); nothing was formatted\nhint: check the addresses"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := form(c.nodes, c.voters)
			if got.Cluster != c.want.Cluster || got.HasMetadata != c.want.HasMetadata || !slices.Equal(got.Unformatted, c.want.Unformatted) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if (err != nil) != (c.refused != "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Errorf("got %v, want %q", err, c.refused)
			}
		})
	}
}

// Kafka's tools would parse an ID with a leading hyphen as a flag.
func TestNewCluster_GeneratesValidKafkaIDs(t *testing.T) {
	hyphen, fine := bytes.Repeat([]byte{0xf8}, 16), bytes.Repeat([]byte{1}, 16)
	id, err := newCluster(bytes.NewReader(append(hyphen, fine...)), voters)
	if err != nil || strings.HasPrefix(id, "-") || len(id) != 22 {
		t.Errorf("got %q, %v; want 22 characters, and no hyphen first", id, err)
	}
	if _, err := adminapi.ParseDirectoryID(id); err != nil {
		t.Error(err)
	}
	if a, b := firstDirectory(id, "1"), firstDirectory(id, "2"); a == b || a != firstDirectory(id, "1") {
		t.Errorf("nodes 1 and 2 have directories %s and %s: want one each, and the same each time", a, b)
	}
}
