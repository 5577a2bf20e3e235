package policy

import (
	"slices"
	"testing"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/remote"
)

func TestDisks_ListsRemovedDirectories(t *testing.T) {
	for name, c := range map[string]struct {
		// declared has the log directories of each declaration, newest first.
		declared [][]string
		want     []string
	}{
		"unchanged":            {[][]string{{"/a", "/b"}, {"/a", "/b"}}, nil},
		"added":                {[][]string{{"/a", "/b"}, {"/a"}}, nil},
		"removed":              {[][]string{{"/a", "/c"}, {"/a", "/b", "/c"}}, []string{"/b"}},
		"an unfinished update": {[][]string{{"/a"}, {"/a"}, {"/a", "/b"}}, []string{"/b"}},
	} {
		var all []kafka.Declaration
		for _, dirs := range c.declared {
			spec := kafka.Spec{Brokers: []kafka.Broker{{Machine: "m1", ID: 1}}}
			spec.Layout = spec.Layout.On(dirs...)
			all = append(all, kafka.Declaration{Spec: spec, Hosts: map[string]remote.Host{"m1": {Name: "m1"}}})
		}
		change := Change{Declaration: all[0], Previous: all[1:]}
		change.Clients.Fleet = &fleet.Fleet{Pool: &remote.Pool{}}
		if got := change.disks()["m1"].RemovedDirs; !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
