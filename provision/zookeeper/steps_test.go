package zookeeper

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/registry/registrytest"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// fakeMember describes a fake member's responses and the data on its disk. Besides the real modes, "waits" runs
// without a quorum, "" is not running, "silent" never responds, and "refuses" rejects the command. The last two
// may be serving.
type fakeMember struct {
	mode, version string
	zxid          string
	list          []int
	disk          string // the output of diskScript
}

// dialer responds to four-letter commands like a member. It refuses the connection if the member is not
// running.
type dialer fakeMember

func (d dialer) DialContext(context.Context, string, string) (net.Conn, error) {
	if d.mode == "" {
		return nil, errDown
	}
	here, there := net.Pipe()
	go func() {
		defer there.Close()
		word := make([]byte, 4)
		if _, err := io.ReadFull(there, word); err != nil {
			return
		}
		switch {
		case d.mode == "waits":
			_, _ = io.WriteString(there, notServingResponse)
		case d.mode == "refuses":
			_, _ = io.WriteString(there, notWhitelistedResponse)
		case d.mode == "silent":
			_, _ = io.Copy(io.Discard, there)
		case string(word) == "srvr":
			_, _ = fmt.Fprintf(there, "Zookeeper version: %s-1, built\nZxid: %s\nMode: %s\n", d.version, d.zxid, d.mode)
		case string(word) != "conf":
			new(registrytest.Ensemble).Serve(io.MultiReader(bytes.NewReader(word), there), there)
		default:
			for _, id := range d.list {
				_, _ = fmt.Fprintf(there, "server.%d=m%d:2888:3888:participant\n", id, id)
			}
		}
	}()
	return here, nil
}

// ensembleOf returns an ensemble of the fake members on machines m1, m2, …. The IDs in stay are declared, and
// the others are leaving.
func ensembleOf(stay []int, all map[int]fakeMember) Ensemble {
	e := Ensemble{Spec: three().WithDefaults(), ClientPort: 2181}
	e.Spec.Members = nil
	by := map[string]fakeMember{}
	for _, m := range members(len(all)) {
		m.Address, by[m.Machine] = m.Machine, all[m.ID]
		if slices.Contains(stay, m.ID) {
			e.Members = append(e.Members, m)
		} else {
			e.Leaving = append(e.Leaving, DepartingMember{Member: m})
		}
	}
	e.Dialer = func(machine string) remote.Dialer {
		p := by[machine]
		if p.version == "" {
			p.version = "3.8.4"
		}
		if p.zxid == "" {
			p.zxid = "0x100000007"
		}
		return dialer(p)
	}
	e.Runner = func(machine string) remote.Runner {
		return remotetest.New(machine).On(remotetest.Any(), remotetest.Stdout(by[machine].disk))
	}
	return e
}

func TestSteps_ChangeOneMemberAtATime(t *testing.T) {
	on := func(mode string, list ...int) fakeMember { return fakeMember{mode: mode, list: list} }
	old := func(mode string, list ...int) fakeMember {
		p := fakeMember{mode: mode, version: "3.4.6"}
		for _, id := range list {
			p.disk += fmt.Sprintf("server.%d=m%d:2888:3888\n", id, id)
		}
		return p
	}
	const holds = "epoch 1\nholds\n"
	for _, c := range []struct {
		name string
		stay []int
		is   map[int]fakeMember
		want string // the expected steps, or a substring of the expected error
	}{
		{"a first install needs no steps", []int{1, 2, 3}, map[int]fakeMember{1: {}, 2: {}, 3: {}}, ""},
		{"a first install interrupted after one member started", []int{1, 2, 3}, map[int]fakeMember{1: {mode: "waits", disk: "epoch 0\n"}, 2: {}, 3: {}}, ""},
		{"a first install interrupted after two members started", []int{1, 2, 3}, map[int]fakeMember{1: on(Follower, 1, 2, 3), 2: on(Leader, 1, 2, 3), 3: {}}, ""},
		{"one grows to three in two steps", []int{1, 2, 3}, map[int]fakeMember{1: on(Standalone), 2: {}, 3: {}}, "add m2 to the ensemble; add m3 to the ensemble"},
		{"growth resumes from two members", []int{1, 2, 3}, map[int]fakeMember{1: on(Leader, 1, 2), 2: on(Follower, 1, 2), 3: {}}, "add m3 to the ensemble"},
		{"growth resumes while the second member waits", []int{1, 2, 3}, map[int]fakeMember{1: on(Standalone), 2: {mode: "waits", disk: "epoch 0\n"}, 3: {}}, "add m2 to the ensemble; add m3 to the ensemble"},
		{"three grow to five in two steps", []int{1, 2, 3, 4, 5}, map[int]fakeMember{1: on(Leader, 1, 2, 3), 2: on(Follower, 1, 2, 3), 3: on(Follower, 1, 2, 3), 4: {}, 5: {}}, "add m4 to the ensemble; add m5 to the ensemble"},
		{"all list four members before the fifth joins", []int{1, 2, 3, 4, 5},
			map[int]fakeMember{1: on(Leader, 1, 2, 3), 2: on(Follower, 1, 2, 3, 4), 3: on(Follower, 1, 2, 3), 4: on(Follower, 1, 2, 3, 4), 5: {}}, "set the server list to m1, m2, m3, m4 on all members; add m5 to the ensemble"},
		{"before 3.5 the server list is read from the file", []int{1, 2, 3, 4, 5}, map[int]fakeMember{1: old(Leader, 1, 2, 3), 2: old(Follower, 1, 2, 3), 3: old(Follower, 1, 2, 3), 4: {}, 5: {}}, "add m4 to the ensemble; add m5 to the ensemble"},
		{"before 3.5 a new member needs the highest id", []int{1, 2, 3, 4}, map[int]fakeMember{1: old(Leader, 1, 2, 4), 2: old(Follower, 1, 2, 4), 3: {}, 4: old(Follower, 1, 2, 4)}, "use an id above 4"},
		{"a member that lost its disk rejoins a running ensemble", []int{1, 2, 3}, map[int]fakeMember{1: on(Leader, 1, 2, 3), 2: on(Follower, 1, 2, 3), 3: {}}, ""},
		{"members with data start before an empty one", []int{1, 2, 3}, map[int]fakeMember{1: {disk: holds}, 2: {disk: holds}, 3: {}}, "start the members that have data: m1, m2; start m3"},
		{"two members that lost their disks do not start empty", []int{1, 2, 3}, map[int]fakeMember{1: {mode: "waits", disk: holds}, 2: {}, 3: {}}, "ZooKeeper is down and only m1 (of 3 members) still has data; m2, m3 would start empty"},
		{"the only member with data cannot be removed", []int{2, 3, 4}, map[int]fakeMember{1: {disk: holds}, 2: {}, 3: {}, 4: {}}, "cannot remove m1: it has the ZooKeeper data"},
		{"a starting ensemble needs no steps", []int{1, 2, 3}, map[int]fakeMember{1: {mode: "waits", disk: holds}, 2: {mode: "waits", disk: holds}, 3: {mode: "waits", disk: holds}}, ""},
		{"two ensembles are not merged", []int{1, 2, 3}, map[int]fakeMember{1: on(Standalone), 2: on(Follower, 1, 2, 3), 3: on(Leader, 1, 2, 3)}, "ZooKeeper is running standalone on m1 and as a separate ensemble on m2, m3"},
		{"a member with other data cannot join a standalone server", []int{1, 2}, map[int]fakeMember{1: on(Standalone), 2: {disk: holds}}, "m2 cannot join m1: it has data from another ZooKeeper ensemble"},
		{"a member with a later epoch cannot join", []int{1, 2, 3}, map[int]fakeMember{1: on(Leader, 1, 2), 2: on(Follower, 1, 2), 3: {disk: "epoch 9\n"}}, "m3 cannot join m1, m2: it has data from another ZooKeeper ensemble"},
		{"a former member can rejoin", []int{1, 2, 3}, map[int]fakeMember{1: on(Leader, 1, 2), 2: on(Follower, 1, 2), 3: {disk: holds}}, "add m3 to the ensemble"},
		{"five shrink to three in two steps, the leader last", []int{1, 2, 3}, map[int]fakeMember{1: on(Follower, 1, 2, 3, 4, 5), 2: on(Follower, 1, 2, 3, 4, 5), 3: on(Follower, 1, 2, 3, 4, 5), 4: on(Leader, 1, 2, 3, 4, 5), 5: on(Follower, 1, 2, 3, 4, 5)}, "remove m5 from the ensemble; remove m4 from the ensemble"},
		{"the leader resigns before it is removed", []int{1, 2, 3}, map[int]fakeMember{1: on(Follower, 1, 2, 3, 4), 2: on(Follower, 1, 2, 3, 4), 3: on(Follower, 1, 2, 3, 4), 4: on(Leader, 1, 2, 3, 4)}, "restart m4 to elect a new leader before it is removed; remove m4 from the ensemble"},
		{"new members join before old ones leave", []int{1, 2, 4}, map[int]fakeMember{1: on(Leader, 1, 2, 3), 2: on(Follower, 1, 2, 3), 3: on(Follower, 1, 2, 3), 4: {}}, "add m4 to the ensemble; remove m3 from the ensemble"},
	} {
		t.Run(c.name, func(t *testing.T) {
			steps, err := ensembleOf(c.stay, c.is).Steps(t.Context())
			if err != nil {
				if c.want == "" || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
				return
			}
			var texts []string
			for _, s := range steps {
				texts = append(texts, s.Text)
			}
			if got := strings.Join(texts, "; "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestSteps_ReplaceBeforeJoin(t *testing.T) {
	follows := fakeMember{mode: Follower, list: []int{1, 2, 3}}
	e := ensembleOf([]int{1, 2, 3, 4}, map[int]fakeMember{1: {}, 2: follows, 3: {mode: Leader, list: []int{1, 2, 3}}, 4: {}})
	e.Leaving = []DepartingMember{{Member: Member{Machine: "old", ID: 1}, Replaced: true}}
	steps, err := e.Steps(t.Context())
	if err != nil || len(steps) != 2 || steps[0].Text != "set the server list to m1, m2, m3 on all members" || !slices.Contains(steps[0].Leaving, "old") {
		t.Errorf("got %+v, %v; want the replacement first", steps, err)
	}
}

// Otherwise the replacement would wait forever, and so would the health gate before each restart that gives the
// others its address.
func TestSteps_RejectUnreachableReplacementOnZooKeeper34(t *testing.T) {
	for _, c := range []struct {
		name, version, address string
		id                     int
		replacement            fakeMember
		lists                  string // the address that the other members list for this ID
		refused                bool
	}{
		{"others have higher ids", "3.4.6", "old", 1, fakeMember{}, "old", true},
		{"others have higher ids, and an earlier run started it", "3.4.6", "old", 1, fakeMember{mode: "waits"}, "old", true},
		{"its id is the highest", "3.4.6", "old", 3, fakeMember{}, "old", false},
		{"it has the old address", "3.4.6", "m1", 1, fakeMember{}, "m1", false},
		{"the others were started with its address", "3.4.6", "old", 1, fakeMember{}, "m1", false},
		{"it has already joined", "3.4.6", "old", 1, fakeMember{mode: Follower, version: "3.4.6"}, "old", false},
		{"3.5 members announce their addresses", "3.5.5", "old", 1, fakeMember{}, "old", false},
	} {
		is := map[int]fakeMember{}
		for id := range 3 {
			disk := fmt.Sprintf("server.%d=%s:2888:3888\n", c.id, c.lists)
			for other := range 3 {
				if other+1 != c.id {
					disk += fmt.Sprintf("server.%d=m%[1]d:2888:3888\n", other+1)
				}
			}
			is[id+1] = fakeMember{mode: Follower, version: c.version, disk: disk}
		}
		is[c.id] = c.replacement
		e := ensembleOf([]int{1, 2, 3}, is)
		e.Leaving = []DepartingMember{{Member: Member{Machine: "lost", ID: c.id, Address: c.address}, Replaced: true}}
		_, err := e.Steps(t.Context())
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "give the new machine the address old, or stop Kafka and then ZooKeeper") {
			t.Errorf("%s: got %v, want it refused: %t", c.name, err, c.refused)
		}
	}
}

// On every path, each majority of one server list must overlap each majority of the next.
func TestPath_ConsecutiveMajoritiesOverlap(t *testing.T) {
	all := members(7)
	for was := 1; was <= 7; was++ {
		for keeps := 0; keeps <= was; keeps++ {
			for comes := 0; comes <= 7-was; comes++ {
				p := transition{counted: all[:was], parting: all[keeps:was], joining: all[was : was+comes], leads: all[was-1].Machine}
				before := all[:was]
				for _, m := range p.moves() {
					union := map[string]bool{}
					for _, o := range slices.Concat(before, m.members) {
						union[o.Machine] = true
					}
					if len(m.members) > 0 && quorum(len(before))+quorum(len(m.members)) <= len(union) {
						t.Errorf("%d members, %d stay, %d come: from %s to %s in one step", was, keeps, comes, names(before), names(m.members))
					}
					before = m.members
				}
				if len(before) != keeps+comes {
					t.Errorf("%d members, %d stay, %d come: the way ends at %s", was, keeps, comes, names(before))
				}
			}
		}
	}
}

func TestSteps_StatesMatchServerList(t *testing.T) {
	e := ensembleOf([]int{1, 2, 3}, map[int]fakeMember{1: {mode: Standalone}, 2: {}, 3: {}})
	steps, err := e.Steps(t.Context())
	if err != nil || len(steps) != 2 {
		t.Fatalf("got %v, %v; want two steps", steps, err)
	}
	moves := e.path(slices.DeleteFunc(e.ProbeAll(t.Context()), func(a ProbeResult) bool { return !a.IsServing() })).moves()
	for i, want := range []string{"server.1 server.2", "server.1 server.2 server.3"} {
		for name, state := range steps[i].States {
			if got := strings.Join(serversOf(state), " "); got != want {
				t.Errorf("step %d: %s has %s, want %s", i+1, name, got, want)
			}
		}
		if len(steps[i].States) != i+2 {
			t.Errorf("step %d changes %d machines, want %d", i+1, len(steps[i].States), i+2)
		}
		if g := e.ensembleAfter(moves[i], i == 1); steps[i].Gates == nil || len(g.Members) != i+2 || g.counted != i+1 {
			t.Errorf("step %d has the guard of %+v, want one for %d members, of which one joins", i+1, g, i+2)
		}
	}
}

func serversOf(s machine.State) (ids []string) {
	for _, f := range s.Files {
		for line := range strings.Lines(f.Content) {
			if id, _, ok := strings.Cut(line, "="); ok && strings.HasPrefix(id, "server.") {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// An ensemble that grows from one or two members cannot keep its quorum during a restart, so the gates must not
// wait for it.
func TestGates_TolerateQuorumLossWhileGrowingSmallEnsemble(t *testing.T) {
	const waits = "waits"
	for _, c := range []struct {
		name  string
		modes []string
		was   int
		gate  func(Ensemble) error
		opens bool
	}{
		{"the second waits for the first", []string{Standalone, waits}, 1, func(e Ensemble) error { return e.Joined(t.Context()) }, true},
		{"the first may restart while the second waits", []string{Standalone, waits}, 1, func(e Ensemble) error { return e.CanStop(t.Context(), "m1") }, true},
		{"the first must serve after its restart", []string{waits, waits}, 1, func(e Ensemble) error { return e.CheckRejoined(t.Context(), "m1") }, false},
		{"the first may not restart before the second runs", []string{Standalone, ""}, 1, func(e Ensemble) error { return e.CanStop(t.Context(), "m1") }, false},
		{"the first may not restart if no member joins", []string{Standalone, waits}, 0, func(e Ensemble) error { return e.CanStop(t.Context(), "m1") }, false},
		{"another member may lag while growing to three", []string{Follower, waits, Leader}, 2, func(e Ensemble) error { return e.CheckRejoined(t.Context(), "m1") }, true},
		{"the restarted member may not lag", []string{Follower, waits, Leader}, 2, func(e Ensemble) error { return e.CheckRejoined(t.Context(), "m2") }, false},
		{"no member may lag at the end", []string{Follower, waits, Leader}, 2, func(e Ensemble) error { return e.Healthy(t.Context()) }, false},
		{"no member may lag if none joins", []string{Follower, waits, Leader}, 0, func(e Ensemble) error { return e.CheckRejoined(t.Context(), "m1") }, false},
	} {
		all := map[int]fakeMember{}
		var stay []int
		for i, mode := range c.modes {
			all[i+1], stay = fakeMember{mode: mode}, append(stay, i+1)
		}
		e := ensembleOf(stay, all)
		e.counted = c.was
		if err := c.gate(e); (err == nil) != c.opens {
			t.Errorf("%s: got %v, want the gate open: %t", c.name, err, c.opens)
		}
	}
}

// This test runs the script with a real shell on a real directory.
func TestReadDisk(t *testing.T) {
	for _, c := range []struct {
		name  string
		files map[string]string
		want  Disk
	}{
		{"nothing", nil, Disk{}},
		{"a member that only started", map[string]string{"data/version-2/snapshot.0": "x", "data/version-2/currentEpoch": "0", "data/version-2/acceptedEpoch": "1"}, Disk{}},
		{"one that followed a leader", map[string]string{"data/version-2/snapshot.0": "x", "data/version-2/currentEpoch": "2\n"}, Disk{Holds: true, Epoch: 2}},
		{"transactions", map[string]string{"data/version-2/log.1": "x"}, Disk{Holds: true}},
		{"a snapshot", map[string]string{"data/version-2/snapshot.100000004": "x"}, Disk{Holds: true}},
		{"transactions elsewhere", map[string]string{"it's log/version-2/log.1": "x"}, Disk{Holds: true}},
		{"a server list", map[string]string{"conf/zookeeper.properties": "a=b\nserver.2=b\nserver.1=a\n"}, Disk{Listed: []string{"server.1=a", "server.2=b"}}},
	} {
		dir := t.TempDir()
		for name, content := range c.files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		s := Spec{Service: jvm.Service{Layout: layout.Custom("", dir+"/conf", dir+"/data"), Config: map[string]string{"dataLogDir": dir + "/it's log/"}}}
		shell := remotetest.New("m").On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
			out, err := exec.Command("sh", "-c", s.Text).Output()
			return remote.Result{Stdout: out}, err
		})
		got, err := s.ReadDisk(t.Context(), shell)
		if err != nil || got.Holds != c.want.Holds || got.Epoch != c.want.Epoch || !slices.Equal(got.Listed, c.want.Listed) {
			t.Errorf("%s: got %+v, %v; want %+v", c.name, got, err, c.want)
		}
	}
}
