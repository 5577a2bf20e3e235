package restartgate

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
	"weir/testenv/golden"
)

const (
	holdsNothing  = ""
	holdsMetadata = "formatted\t/var/lib/weir/kafka\tIXGgHbwnR6K2_FnNpOhgJA\t%d\tKf4SX7j9T7GjiYcytOI2sA\nrecords\t/var/lib/weir/kafka\ninstalled\n"
)

// newFakeRoll returns a Roll for three fake machines that report the given metadata directory contents, along
// with the machines by name.
func newFakeRoll(t *testing.T, holds ...string) (Roll, map[string]*remotetest.Runner) {
	t.Helper()
	spec := kafkatest.Combined("4.4.0").WithDefaults()
	r := Roll{Mode: ManagedVoters, Admin: kafkatest.RefusingAdmin(t, kafka.DefaultVersion), Brokers: map[string]int32{}, Disks: map[string]storage.Disk{},
		Formatting: storage.Formatting{Formats: storage.Formats(spec), Random: bytes.NewReader(bytes.Repeat([]byte{7}, 16))}}
	machines := map[string]*remotetest.Runner{}
	for i, b := range spec.Brokers {
		output := holds[i]
		if strings.Contains(output, "%d") {
			output = fmt.Sprintf(output, b.ID)
		}
		m := remotetest.New(b.Machine)
		m.On(remotetest.Step("inspect the node"), remotetest.Stdout(output))
		m.On(remotetest.Step("format the data directories"), remotetest.Stdout(""))
		m.On(remotetest.Step("read the metadata snapshots"), remotetest.Stdout(""))
		used := "0"
		if strings.Contains(output, "records") {
			used = "1700000000"
		}
		m.On(remotetest.Step("inspect the broker's data directories"), remotetest.Stdout(used+"\n0\n0\n"))
		r.Brokers[b.Machine], machines[b.Machine] = b.ID, m
		r.Disks[b.Machine] = storage.Disk{Machine: m, Dir: spec.Layout.DataDir, Config: spec.ConfigFile()}
	}
	return r, machines
}

// formats returns the format scripts that ran, by machine.
func formats(machines map[string]*remotetest.Runner) map[string]string {
	all := map[string]string{}
	for name, m := range machines {
		for _, s := range m.Scripts() {
			if s.Step == "format the data directories" {
				all[name] += s.Text
			}
		}
	}
	return all
}

func TestPrepare_FormatsOnlyEmptyDirectories(t *testing.T) {
	all := []string{"m1", "m2", "m3"}
	for _, c := range []struct {
		name      string
		holds     []string
		formatted []string
		with      string // substring expected in each script
	}{
		{"a new cluster", []string{holdsNothing, holdsNothing, holdsNothing}, all, "--initial-controllers"},
		{"an existing cluster", []string{holdsMetadata, holdsMetadata, holdsMetadata}, nil, ""},
		{"one new machine", []string{holdsMetadata, holdsMetadata, holdsNothing}, []string{"m3"}, "IXGgHbwnR6K2_FnNpOhgJA --no-initial-controllers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, machines := newFakeRoll(t, c.holds...)
			var mu sync.Mutex
			var reported []string
			r.Formatted = func(machine, _, _ string) {
				mu.Lock()
				defer mu.Unlock()
				reported = append(reported, machine)
			}
			if err := r.Prepare(t.Context(), all); err != nil {
				t.Fatal(err)
			}
			got := formats(machines)
			slices.Sort(reported)
			if names := slices.Sorted(maps.Keys(got)); !slices.Equal(names, c.formatted) || !slices.Equal(reported, c.formatted) {
				t.Errorf("formatted %v, told of %v, want %v", names, reported, c.formatted)
			}
			for name, text := range got {
				if !strings.Contains(text, c.with) {
					t.Errorf("%s: want %q in\n%s", name, c.with, text)
				}
			}
		})
	}
}

func TestPrepare_FormatsNothingIfAnyMachineIsRejected(t *testing.T) {
	r, machines := newFakeRoll(t, holdsNothing, "strange\t/var/lib/weir/kafka\tthesis.txt \n", holdsNothing)
	err := r.Prepare(t.Context(), []string{"m1", "m2", "m3"})
	if err == nil || !strings.Contains(err.Error(), "m2") || len(formats(machines)) > 0 {
		t.Errorf("got %v, and %v was formatted; want that m2 is refused, and nothing", err, slices.Collect(maps.Keys(formats(machines))))
	}
}

func TestPrepare_FormatScriptMatchesGolden(t *testing.T) {
	r, machines := newFakeRoll(t, holdsNothing, holdsNothing, holdsNothing)
	if err := r.Prepare(t.Context(), []string{"m2"}); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "kraft/format.sh", formats(machines)["m2"])
}

// No broker responds in this test, so the start order depends only on what is on the machines.
func TestMayStart_BrokersWithMetadataStartFirst(t *testing.T) {
	starts := []rollout.Start{{Machine: "m1"}, {Machine: "m2"}, {Machine: "m3"}}
	for _, c := range []struct {
		name    string
		holds   []string
		later   []string
		refused bool
	}{
		{"a new cluster", []string{holdsNothing, holdsNothing, holdsNothing}, nil, false},
		{"all were stopped", []string{holdsMetadata, holdsMetadata, holdsMetadata}, nil, false},
		{"all were stopped, and one has lost its disk", []string{holdsMetadata, holdsMetadata, "installed\n"}, []string{"m3"}, false},
		{"all have lost their disks", []string{"installed\n", "installed\n", "installed\n"}, nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, machines := newFakeRoll(t, c.holds...)
			later, err := r.MayStart(t.Context(), starts)
			if !slices.Equal(later, c.later) || (err != nil) != c.refused {
				t.Errorf("got %v later, %v; want %v, refused %t", later, err, c.later, c.refused)
			}
			if got := formats(machines); len(got) > 0 {
				t.Errorf("a question formatted %v", got)
			}
		})
	}
}
