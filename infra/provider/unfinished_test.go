package provider

import (
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"golang.org/x/crypto/ssh"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

const jobUnit = "weir-job-producer.service"

// jobHost is a fake machine with a real SSH server that does not execute scripts. After a change has touched
// the job's unit, it reports the producer job as running.
type jobHost struct {
	*remotetest.Server

	mu sync.Mutex
	// broken makes any change script that contains this string fail after its last step.
	broken      string
	runs        bool
	changes     []string
	inspections string // all read-only scripts, concatenated
}

func startJobHost(t *testing.T, name string) *jobHost {
	t.Helper()
	m := &jobHost{Server: remotetest.Start(t, remotetest.Config{Name: name})}
	m.InjectFault(m.serve)
	return m
}

func (m *jobHost) serve(channel ssh.Channel, _ <-chan struct{}) {
	const held = "\ndisconnect $$\n" // end of the lock script, whose stdin stays open
	var script strings.Builder
	chunk := make([]byte, 32<<10)
	for !strings.HasSuffix(script.String(), held) {
		n, err := channel.Read(chunk)
		script.Write(chunk[:n])
		if err != nil {
			break
		}
	}
	output, code := m.respond(script.String())
	_, _ = channel.Write([]byte(output))
	if output == "locked\n" {
		_, _ = io.Copy(io.Discard, channel) // block until the lock is released
	}
	_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{code}))
}

var progress = regexp.MustCompile(`(?m)^echo ((?:begin|done) [0-9]+)$`)

func (m *jobHost) respond(script string) (output string, code uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case strings.Contains(script, "weir/holder"):
		return "locked\n", 0
	case strings.Contains(script, "echo @facts"):
		m.inspections += script
		service := "LoadState=not-found\nActiveState=inactive\n"
		if m.runs {
			service = "LoadState=loaded\nActiveState=active\nSubState=running\nUnitFileState=enabled\n"
		}
		return "@facts\nID\tdebian\narch\tx86_64\nsystemd\tyes\n@services\nId=" + jobUnit + "\n" + service + "@end\n", 0
	case strings.Contains(script, "inspect_mounts"):
		return "end\n", 0
	}
	m.changes = append(m.changes, script)
	for _, line := range progress.FindAllStringSubmatch(script, -1) {
		output += line[1] + "\n"
	}
	m.runs = m.runs || strings.Contains(script, jobUnit)
	if m.broken != "" && strings.Contains(script, m.broken) {
		return output, 1
	}
	return output, 0
}

// stopped reports whether the last change stopped the job.
func (m *jobHost) stopped() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.changes) > 0 && strings.Contains(m.changes[len(m.changes)-1], "\nstop "+jobUnit+"\n")
}

// changed returns the number of change scripts that the machine received.
func (m *jobHost) changed() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.changes)
}

// engine mimics how Pulumi stores a resource. After a partially failed update, it keeps the old inputs and the
// new outputs (see OnResourceStepPost in pulumi/pkg/v3/engine).
type engine struct {
	t               *testing.T
	kind            string
	inputs, outputs property.Map
	unfinished      bool
}

func (e *engine) update(s interface {
	Update(p.UpdateRequest) (p.UpdateResponse, error)
}, now property.Map,
) error {
	e.t.Helper()
	res, err := s.Update(p.UpdateRequest{ID: "it", Urn: urn(e.kind), State: e.outputs, OldInputs: e.inputs, Inputs: now})
	e.unfinished = res.PartialState != nil
	switch {
	case err == nil:
		e.inputs, e.outputs = now, res.Properties
	case e.unfinished:
		e.outputs = res.Properties
	}
	return err
}

func (e *engine) refresh(s interface {
	Read(p.ReadRequest) (p.ReadResponse, error)
}) {
	e.t.Helper()
	res, err := s.Read(p.ReadRequest{ID: "it", Urn: urn(e.kind), Properties: e.outputs, Inputs: e.inputs})
	if e.unfinished = res.PartialState != nil; err != nil && !e.unfinished {
		e.t.Fatal(err)
	}
	e.inputs, e.outputs = res.Inputs, res.Properties
}

func TestUpdate_StopsServiceStartedByFailedChange(t *testing.T) {
	for name, refreshed := range map[string]bool{"with refresh": true, "no refresh": false} {
		t.Run(name, func(t *testing.T) {
			first, second := startJobHost(t, "m1"), startJobHost(t, "m2")
			s := serve(t)
			declaration := validInputs(t, "Job")
			on := func(m *jobHost, name string, before property.Map) property.Map {
				declaration["machine"], declaration["connection"] = text(name), connectionTo(m.Server)
				return mustCheck(t, "Job", declaration, before)
			}
			was := on(first, "m1", property.Map{})
			created, err := s.Create(p.CreateRequest{Urn: urn("Job"), Properties: was})
			if err != nil {
				t.Fatal(err)
			}
			e := &engine{t: t, kind: "Job", inputs: was, outputs: created.Properties}

			second.broken = jobUnit
			if err := e.update(s, on(second, "m2", e.inputs)); err == nil || !e.unfinished {
				t.Fatalf("got %v, want a change that failed half way, and its state", err)
			}
			if refreshed {
				e.refresh(s)
				if !e.unfinished {
					t.Error("a refresh forgets that the last change did not come to its end")
				}
				if got := e.inputs.Get("machine"); got.AsString() != "m2" {
					t.Errorf("after a refresh the job is on %v, want where it was started last", got)
				}
			}
			second.broken = ""
			if err := e.update(s, on(first, "m1", e.inputs)); err != nil {
				t.Fatal(err)
			}
			if !second.stopped() || first.stopped() {
				t.Errorf("with the old declaration: m2 was told to stop the job %t, m1 %t; want m2 alone", second.stopped(), first.stopped())
			}
			for _, key := range []string{"unfinished", "before"} {
				if got := e.outputs.Get(key); !got.IsNull() {
					t.Errorf("once all is done, the state still has %s: %v", key, got)
				}
			}
		})
	}
}

func TestUpdate_RejectedChangeKeepsState(t *testing.T) {
	s := serve(t)
	inputs := mustCheck(t, "Job", validInputs(t, "Job"), property.Map{})
	declaration := validInputs(t, "Job")
	declaration["connection"] = unreachable(t)
	res, err := s.Update(p.UpdateRequest{ID: "it", Urn: urn("Job"), State: stored("Job", inputs), OldInputs: inputs, Inputs: mustCheck(t, "Job", declaration, inputs)})
	if err == nil || res.PartialState != nil {
		t.Errorf("got %v and a state %v, want the error alone", err, res.PartialState)
	}
}

// brokersOf returns the inputs of a Kafka resource whose brokers are unreachable.
func brokersOf(t *testing.T, ids map[string]float64) object {
	declaration, all := validInputs(t, "Kafka"), []property.Value{}
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		all = append(all, property.New(object{
			"machine": text(name), "id": property.New(ids[name]), "address": text("10.0.0." + name[1:]), "connection": unreachable(t),
		}))
	}
	declaration["brokers"] = property.New(all)
	return declaration
}

func TestCheck_RetiresIDsOfFailedChange(t *testing.T) {
	t.Parallel()
	old := brokersOf(t, map[string]float64{"m1": 0})
	was := mustCheck(t, "Kafka", old, property.Map{})
	more := brokersOf(t, map[string]float64{"m1": 0, "m2": 1})
	now := mustCheck(t, "Kafka", more, was)
	e := &engine{t: t, kind: "Kafka", inputs: was, outputs: partialFailureState(was, now), unfinished: true}
	e.refresh(serve(t))
	if key := at(e.outputs.Get("before").AsArray().Get(0).AsMap().Get("brokers").AsArray().Get(0), "connection", "privateKey"); !key.Secret() {
		t.Error("the keys of before are in the state in the clear")
	}
	back := mustCheck(t, "Kafka", old, e.inputs)
	retired := back.Get(lifecycle.RetiredKey)
	if !retired.IsArray() || at(retired.AsArray().Get(0), "machine").AsString() != "m2" {
		t.Fatalf("with the old declaration: got retired ids %v, want that of m2", retired)
	}
	taken := checked(t, "Kafka", brokersOf(t, map[string]float64{"m1": 0, "m3": 1}), back)
	if len(taken.Failures) != 1 || !strings.Contains(taken.Failures[0].Reason, "previously belonged to m2") {
		t.Errorf("another machine with that id: got %+v, want it refused", taken.Failures)
	}
}

// partialFailureState returns the state that Update stores after a Kafka change fails partway.
func partialFailureState(was, now property.Map) property.Map {
	return stored("Kafka", now).Set("unfinished", text("interrupted")).Set("before", list(property.New(was.Delete(lifecycle.MachinesKey))))
}

// filesOf returns the observation of a machine that has the files, directories and services of s.
func filesOf(s machine.State) machine.Observed {
	is := machine.Observed{Files: map[string]machine.ObservedFile{}, Directories: map[string]machine.Entry{}, Services: map[string]machine.ObservedService{}}
	for _, d := range s.Directories {
		is.Directories[d.Path] = machine.Entry{Kind: "directory", Owner: d.Owner, Group: d.Group, Mode: d.Mode}
	}
	for _, v := range s.Services {
		is.Services[v.Unit] = machine.ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true}
	}
	for _, f := range s.AllFiles() {
		is.Files[f.Path] = machine.ObservedFile{Entry: machine.Entry{Kind: "regular file", Owner: f.Owner, Group: f.Group, Mode: f.Mode}, SHA256: machine.Digest(f.Content), Content: f.Content, Known: true}
	}
	return is
}

// driftFrom returns the manual drift of a machine that may be in any of the declared states.
func driftFrom(is machine.Observed, declared ...lifecycle.Component) []machine.Difference {
	may := lifecycle.PossibleStates(declared)
	seen := slices.Repeat([]map[string]fleet.Observation{{"m1": {Observed: is}}}, len(may))
	return fleet.ManualDrift("m1", may, seen)
}

// An inspection only covers the resources it is given, so it must include those left from earlier states, and
// connect with the current credentials.
func TestInspectEach_CoversPreviousStates(t *testing.T) {
	m := startJobHost(t, "m1")
	pool := remote.NewPool()
	t.Cleanup(func() { pool.Close() })
	env := registered(t, &Env{Fleet: &fleet.Fleet{Pool: pool}})
	having := func(path string, host remote.Host) lifecycle.Targets {
		return lifecycle.Targets{"m1": {Host: host, State: machine.State{
			Cluster: "test", Component: "kafka", Machine: "m1",
			Files: []machine.File{{Path: path, Owner: "root", Group: "root", Mode: 0o644}},
		}}}
	}
	former := []lifecycle.Targets{having("/etc/weir/before", remote.Host{Name: "m1"}), {}}
	seen := env.Fleet.ObserveEach(t.Context(), having("/etc/weir/now", m.Host()), former)
	if err := seen[0]["m1"].Err; err != nil || !strings.Contains(m.inspections, "/etc/weir/before") || len(seen[1]) > 0 {
		t.Errorf("got %v, %d looks where it was not; it was asked\n%s", err, len(seen[1]), m.inspections)
	}
}

// A migration passes through undeclared intermediate states, which must not be reported as drift if it is
// interrupted.
func TestDrift_IgnoresMigrationPhases(t *testing.T) {
	digest, kraft := strings.Repeat("0", 64), "kraft"
	before := &KafkaArgs{
		Cluster: "test", ZooKeeper: []string{"10.0.0.1:2181"}, JavaService: JavaService{Digest: &digest},
		Brokers: []KafkaBroker{{Server: Server{Machine: "m1", Address: "10.0.0.1", Connection: lifecycle.Connection{Address: "10.0.0.1"}}}},
	}
	now := *before
	now.Mode = &kraft
	phases := now.IntermediateStates()
	if len(phases) == 0 {
		t.Fatal("a migration has no phases")
	}
	for i, ts := range phases {
		for _, d := range driftFrom(filesOf(ts["m1"].State), &now, before) {
			if d.Kind == "file" {
				t.Errorf("phase %d: %s is called changed by hand", i+1, d.Target)
			}
		}
	}
}

// A machine that still matches the previous declaration has not drifted.
func TestDrift_IgnoresPreviousDeclaration(t *testing.T) {
	digest := strings.Repeat("0", 64)
	declare := func(heap string) *KafkaArgs {
		return &KafkaArgs{
			Cluster: "test", ZooKeeper: []string{"10.0.0.1:2181"}, JavaService: JavaService{Heap: &heap, Digest: &digest},
			Brokers: []KafkaBroker{{Server: Server{Machine: "m1", Address: "10.0.0.1", Connection: lifecycle.Connection{Address: "10.0.0.1"}}}},
		}
	}
	now, before := declare("300m"), declare("200m")
	ts, err := before.DesiredState()
	if err != nil {
		t.Fatal(err)
	}
	is := filesOf(ts["m1"].State)
	files := func(all []machine.Difference) (n int) {
		for _, d := range all {
			if d.Kind == "file" {
				n++
			}
		}
		return n
	}
	if n := files(driftFrom(is, now)); n == 0 {
		t.Error("another heap is no difference: this test shows nothing")
	}
	if n := files(driftFrom(is, now, before)); n != 0 {
		t.Errorf("%d files are called changed by hand, which are as they were declared before", n)
	}
}
