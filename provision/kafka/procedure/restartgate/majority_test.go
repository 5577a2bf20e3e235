package restartgate

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

// newClusterID formats a new cluster with the given machines as its controllers and returns its ID.
func newClusterID(t *testing.T, names ...string) (id string) {
	t.Helper()
	r, _ := newFakeRoll(t, holdsNothing, holdsNothing, holdsNothing)
	for name := range r.Disks {
		if !slices.Contains(names, name) {
			delete(r.Formats, name)
			delete(r.Brokers, name)
		}
	}
	r.Formatted = func(machine, _, cluster string) {
		if machine == names[0] {
			id = cluster
		}
	}
	if err := r.Prepare(t.Context(), names); err != nil {
		t.Fatal(err)
	}
	return id
}

// A machine was down while its cluster was deleted, and now joins a new cluster. No broker responds.
func TestMayStart_ReportsDataFromDeletedCluster(t *testing.T) {
	began, single := newClusterID(t, "m1", "m2", "m3"), newClusterID(t, "m3")
	const other = "IXGgHbwnR6K2_FnNpOhgJA" // the ID of a cluster with different initial voters
	holds := func(cluster string) string { return strings.ReplaceAll(holdsMetadata, other, cluster) }
	all := []rollout.Start{{Machine: "m1"}, {Machine: "m2"}, {Machine: "m3"}}
	for _, c := range []struct {
		name            string
		holds           []string
		starts          []rollout.Start
		refused, warned bool
		later           []string
	}{
		{"one of three has data, and starts", []string{holdsNothing, holdsNothing, holds(began)}, all, true, false, nil},
		{"one of three has data, and runs", []string{holdsNothing, holdsNothing, holds(began)}, all[:2], true, false, nil},
		{"two of three have data", []string{holdsNothing, holds(began), holds(began)}, all, false, false, []string{"m1"}},
		{"one has data of a cluster that had other machines", []string{holdsNothing, holdsNothing, holds(other)}, all, false, true, []string{"m1", "m2"}},
		{"a single-node cluster grows to three", []string{holdsNothing, holdsNothing, holds(single)}, all, false, false, []string{"m1", "m2"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, machines := newFakeRoll(t, c.holds...)
			warnings := ""
			r.Warn = func(_ string, f health.Findings) { warnings += f.Err().Error() }
			later, err := r.MayStart(t.Context(), c.starts)
			if (err != nil) != c.refused || (warnings != "") != c.warned || !slices.Equal(later, c.later) {
				t.Errorf("got %v later, %v, warned %q; want %v, refused %t, warned %t", later, err, warnings, c.later, c.refused, c.warned)
			}
			if text := fmt.Sprint(err) + warnings; c.refused || c.warned {
				for _, part := range []string{
					"is only on m3, in /var/lib/weir/kafka; restore the disks of m1, m2",
					"`ops quorum recover --lost m1 --lost m2 --dry-run`",
				} {
					if !strings.Contains(text, part) {
						t.Errorf("got %q, want %q in it", text, part)
					}
				}
			}
			if got := formats(machines); len(got) > 0 {
				t.Errorf("a question formatted %v", got)
			}
		})
	}
}

// The brokers have their data, so only the controllers show that the quorum is lost.
func TestDedicatedMayStart_PointsToQuorumRecovery(t *testing.T) {
	s := kafkatest.Dedicated().WithDefaults()
	dir, own := s.Layout.DataDir, storage.ControllerDisk(s, nil).Dir
	const id = "IXGgHbwnR6K2_FnNpOhgJA"
	for _, c := range []struct{ name, survivor, want string }{
		{"one controller survives", "installed\n", "ops quorum recover --lost m4 --lost m5"},
		{"a recovery is unfinished", "installed\nrecovering\tm4 m5\n", "resume it with `ops quorum recover --lost m4 --lost m5`"},
		{"the metadata was restored to a reinstalled machine", "restored\n", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := ""
			admin, err := cluster.NewAdmin(nil, kafka.VersionOrDefault(kafka.Newest).In(kafka.KRaft), refusingDialer{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			roll := Roll{Admin: admin, Brokers: map[string]int32{}, Disks: map[string]storage.Disk{}, Warn: func(_ string, f health.Findings) { got += f.Err().Error() }}
			for _, name := range []string{"m1", "m2", "m3", "m4", "m5"} {
				controller := "installed\n"
				if name == "m1" {
					controller = formattedOutput(own, id, 3001, "records\t"+own+"\n"+c.survivor)
				}
				m := remotetest.New(name).On(remotetest.Contains("set -f -- "+own), remotetest.Stdout(controller))
				roll.Disks[name] = storage.Disk{Machine: m, Dir: dir}
			}
			if _, err := NewDedicated(s, roll, nil).MayStart(t.Context(), []rollout.Start{{Machine: "m4"}, {Machine: "m5"}}); err != nil {
				got += err.Error()
			}
			if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

type refusingDialer struct{}

func (refusingDialer) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, syscall.ECONNREFUSED
}
