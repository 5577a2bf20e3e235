package provider

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote/remotetest"
	"weir/provision/workstation/runlog"
)

// connectionTo returns the connection properties for a test SSH server, which gives read-only access to the
// local host.
func connectionTo(s *remotetest.Server) property.Value {
	h := s.Host()
	return property.New(object{
		"address": text(h.Address), "port": property.New(float64(h.Port)), "privateKey": text(h.PrivateKey), "hostKey": text(h.HostKey),
	})
}

// readPlans returns the plans written by a preview, keyed by resource. The keys of removal plans are prefixed
// with "-".
func readPlans(t *testing.T, file string) map[string]runlog.Plan {
	t.Helper()
	entries, _, err := runlog.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	plans := map[string]runlog.Plan{}
	for _, e := range entries {
		if e.Plan == nil {
			t.Errorf("among the plans is %+v", e)
			continue
		}
		if e.Plan.Removal {
			e.Resource = "-" + e.Resource
		}
		plans[e.Resource] = *e.Plan
	}
	return plans
}

// bareHost returns the inputs of a host that only needs files and directories.
func bareHost(t *testing.T, way property.Value) object {
	declaration := validInputs(t, "Host")
	declaration["connection"], declaration["java"] = way, property.New(false)
	return declaration
}

// ignoreMissingSystemd fails the test on any error except that the local host does not run systemd, which does
// not affect the plan.
func ignoreMissingSystemd(t *testing.T, err error) {
	t.Helper()
	if err != nil && !strings.Contains(err.Error(), "systemd is not running") {
		t.Fatal(err)
	}
}

func TestPreview_WritesPlan(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plans")
	s := serveTo(t, &Runs{Plans: file, Scripts: true})
	inputs := mustCheck(t, "Host", bareHost(t, connectionTo(remotetest.Start(t, remotetest.Config{Name: "m1"}))), property.Map{})
	_, err := s.Create(p.CreateRequest{Urn: urn("Host"), Properties: inputs, DryRun: true})
	ignoreMissingSystemd(t, err)
	plan := readPlans(t, file)["Host it"]
	if len(plan.Machines) != 1 || plan.Machines[0].Machine != "m1" || plan.Machines[0].Unreachable != "" {
		t.Fatalf("got %+v, want a plan for m1", plan)
	}
	at := slices.IndexFunc(plan.Machines[0].Steps, func(s machine.Step) bool { return s.Target == "/etc/sysctl.d/60-weir-host.conf" })
	if at < 0 || !strings.Contains(plan.Machines[0].Steps[at].Diff, "+vm.swappiness") {
		t.Errorf("got steps %+v, want the file's lines", plan.Machines[0].Steps)
	}
	if n := len(plan.Machines[0].Scripts); n != 4 {
		t.Errorf("got %d scripts, want lock, observe, stage, switch", n)
	}
	raw, err := os.ReadFile(file)
	if err != nil || strings.Contains(string(raw), "PRIVATE KEY") {
		t.Errorf("the plans hold the key, or: %v", err)
	}
}

func TestPreview_ReportsUnreachableAndUnknown(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plans")
	s := serveTo(t, &Runs{Plans: file})
	gone := mustCheck(t, "Host", bareHost(t, unreachable(t)), property.Map{})
	if _, err := s.Update(p.UpdateRequest{ID: "it", Urn: urn("Host"), State: gone, OldInputs: gone, Inputs: gone, DryRun: true}); err != nil {
		t.Fatal(err)
	}
	if m := readPlans(t, file)["Host it"].Machines; len(m) != 1 || !strings.Contains(m[0].Unreachable, "m1") {
		t.Errorf("of a machine that does not answer: got %+v, want why", m)
	}
	unknown := bareHost(t, unreachable(t))
	unknown["cluster"] = property.New(property.Computed)
	if _, err := s.Create(p.CreateRequest{Urn: urn("Host"), Properties: mustCheck(t, "Host", unknown, property.Map{}), DryRun: true}); err != nil {
		t.Fatal(err)
	}
	if plan := readPlans(t, file)["Host it"]; plan.Unknown == "" || len(plan.Machines) > 0 {
		t.Errorf("while an input is unknown: got %+v, want that said", plan)
	}
	container := bareHost(t, property.New(unreachable(t).AsMap().Set("container", property.New(true))))
	if _, err := s.Create(p.CreateRequest{Urn: urn("Host"), Properties: mustCheck(t, "Host", container, property.Map{}), DryRun: true}); err != nil {
		t.Fatal(err)
	}
	if m := readPlans(t, file)["Host it"].Machines; len(m) != 1 || m[0].Assumed == "" || len(m[0].Steps) == 0 {
		t.Errorf("of a container that is yet to be made: got %+v, want the steps for a new one", m)
	}
}

func TestPreview_AssumesRecreatedContainerIsEmpty(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plans")
	s := serveTo(t, &Runs{Plans: file})
	way := unreachable(t).AsMap()
	known := mustCheck(t, "Host", bareHost(t, property.New(way.Set("container", property.New(true)))), property.Map{})
	look := func() fleet.MachinePlan {
		t.Helper()
		if _, err := s.Update(p.UpdateRequest{ID: "it", Urn: urn("Host"), State: known, OldInputs: known, Inputs: known, DryRun: true}); err != nil {
			t.Fatal(err)
		}
		return readPlans(t, file)["Host it"].Machines[0]
	}
	if m := look(); m.Unreachable == "" || m.Assumed != "" {
		t.Errorf("of one that may be stopped: got %+v, want that it does not answer", m)
	}
	made := property.NewMap(object{
		"stack": text("s"), "machine": text("m1"), "subnet": text("127.0.0.0/24"), "address": way.Get("address"), "keysDir": text(t.TempDir()),
	})
	if _, err := s.Create(p.CreateRequest{Urn: urn("Machine"), Properties: made, DryRun: true}); err != nil {
		t.Fatal(err)
	}
	if m := look(); m.Assumed == "" || len(m.Steps) == 0 {
		t.Errorf("of one that the same preview makes: got %+v, want the steps for a new one", m)
	}
}

func TestRead_WritesRemovalPlan(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plans")
	s := serveTo(t, &Runs{Plans: file})
	inputs := mustCheck(t, "Job", func() object {
		declaration := validInputs(t, "Job")
		declaration["connection"] = connectionTo(remotetest.Start(t, remotetest.Config{Name: "m1"}))
		return declaration
	}(), property.Map{})
	if _, err := s.Read(p.ReadRequest{ID: "it", Urn: urn("Job"), Properties: stored("Job", inputs), Inputs: inputs}); err != nil {
		t.Fatal(err)
	}
	plan, ok := readPlans(t, file)["-Job it"]
	if !ok || len(plan.Machines) != 1 || !strings.Contains(plan.Note, "data is kept on machine") {
		t.Errorf("got %+v, want a removal that keeps the data", plan)
	}
}

func TestTopicPreview_ListsClusterSteps(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plans")
	s := serveTo(t, &Runs{Plans: file})
	there := mockCreateTopics(t, sarama.ErrNoError) // only has a topic named "other"
	topic := func(partitions, replicas float64, config object) property.Map {
		broker := property.New(object{"machine": text("m1"), "address": text(there.Addr()), "connection": connectionAt("127.0.0.1")})
		return property.NewMap(object{
			"name": text("t"), "brokers": list(broker, broker, broker), "partitions": property.New(partitions),
			"replicationFactor": property.New(replicas), "config": property.New(config),
		})
	}
	is := topic(3, 3, object{"retention.ms": text("1")})
	steps := func() (lines []string) {
		for _, s := range readPlans(t, file)["Topic it"].Machines[0].Steps {
			lines = append(lines, s.String())
		}
		return lines
	}
	if _, err := s.Create(p.CreateRequest{Urn: urn("Topic"), Properties: is, DryRun: true}); err != nil {
		t.Fatal(err)
	}
	if got, want := steps(), []string{"create topic t (3 partitions, replication factor 3, retention.ms=1)"}; !slices.Equal(got, want) {
		t.Errorf("create: got %q, want %q", got, want)
	}
	unknown := topic(2, 3, object{}).Set("name", text("other")) // not in the state, but exists in the cluster with one partition
	if _, err := s.Create(p.CreateRequest{Urn: urn("Topic"), Properties: unknown, DryRun: true}); err != nil {
		t.Fatal(err)
	}
	if got, want := steps(), []string{"change topic other (increase to 2 partitions)", "change replicas other (replication factor 1 to 3, by a throttled reassignment)"}; !slices.Equal(got, want) {
		t.Errorf("a topic that is there: got %q, want %q", got, want)
	}
	update := func(want property.Map) error {
		_, err := s.Update(p.UpdateRequest{ID: "t", Urn: urn("Topic"), State: is, OldInputs: is, Inputs: want, DryRun: true})
		return err
	}
	if err := update(topic(4, 3, object{"cleanup.policy": text("compact")})); err != nil {
		t.Fatal(err)
	}
	if got, want := steps(), []string{"change topic t (set cleanup.policy=compact)", "change topic t (unset retention.ms, was 1)", "change topic t (increase to 4 partitions)"}; !slices.Equal(got, want) {
		t.Errorf("change: got %q, want %q", got, want)
	}
	if note := readPlans(t, file)["Topic it"].Note; !strings.Contains(note, "are not ordered with earlier records") {
		t.Errorf("more partitions: got the note %q, want what becomes of keys", note)
	}
	if err := update(topic(3, 3, object{"cleanup.policy": text("compact")})); err != nil || readPlans(t, file)["Topic it"].Note != "" {
		t.Errorf("as many partitions: error %v, and the note %q, want none", err, readPlans(t, file)["Topic it"].Note)
	}
	if err := update(topic(2, 3, object{})); err == nil || !strings.Contains(err.Error(), "3 partitions, but the stack file specifies 2") {
		t.Errorf("what is refused: got %v, want the refusal before anything is touched", err)
	}
	if readPlans(t, file)["Topic it"].Unknown == "" {
		t.Error("the plan of what is refused says that there is nothing to do")
	}
}

// A cluster that has lost its controller quorum cannot describe users.
func TestUserPreview_DoesNotPlanExistingACLsWhenClusterIsUnreachable(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plans")
	s := serveTo(t, &Runs{Plans: file})
	off := sarama.NewMockBroker(t, 1)
	address := off.Addr()
	off.Close()
	rights := list(property.New(object{"resource": text("topic"), "name": text("orders"), "operation": text("Write")}))
	inputs := property.NewMap(object{
		"name": text("shop"), "rights": rights,
		"brokers": list(property.New(object{"machine": text("m1"), "address": text(address), "connection": connectionAt("127.0.0.1")})),
	})
	made := inputs.Set("applied", property.New(object{"rights": rights}))
	for name, c := range map[string]struct {
		state property.Map
		steps int
	}{"previously applied user": {made, 0}, "user without applied state": {inputs, 1}} {
		if _, err := s.Update(p.UpdateRequest{ID: "shop", Urn: urn("User"), State: c.state, OldInputs: inputs, Inputs: inputs, DryRun: true}); err != nil {
			t.Fatal(err)
		}
		m := readPlans(t, file)["User it"].Machines
		if len(m) != 1 || len(m[0].Steps) != c.steps || (m[0].Unreachable != "") != (c.steps == 0) {
			t.Errorf("%s: got %+v, want %d steps, and else why they are not known", name, m, c.steps)
		}
	}
}

// lastRun returns the most recent run and its log entries.
func lastRun(t *testing.T, d runlog.Dir) (runlog.Run, []runlog.Entry) {
	t.Helper()
	run, entries, err := d.Find(runlog.Last)
	if err != nil {
		t.Fatal(err)
	}
	return run, entries
}

func TestRuns_LogsFailedOperation(t *testing.T) {
	root := t.TempDir()
	given, err := runlog.In(root, "given").Begin(runlog.Begin{Stack: "given", Command: "up"}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		runs    *Runs
		dir     runlog.Dir
		command string
	}{
		"run by ops":            {&Runs{Log: given.Path(), Root: root}, runlog.In(root, "given"), "up"},
		"run by the Pulumi CLI": {&Runs{Root: root}, runlog.In(root, "test"), runlog.PulumiCommand},
	} {
		t.Run(name, func(t *testing.T) {
			s := serveTo(t, c.runs)
			inputs := mustCheck(t, "Host", bareHost(t, unreachable(t)), property.Map{})
			if _, err := s.Create(p.CreateRequest{Urn: urn("Host"), Properties: inputs}); err == nil {
				t.Fatal("a host that is not there was created")
			}
			run, entries := lastRun(t, c.dir)
			var work []runlog.Work
			var failures []runlog.Failure
			for _, e := range entries {
				if e.Work != nil {
					work = append(work, *e.Work)
				}
				if e.Failure != nil {
					failures = append(failures, *e.Failure)
				}
			}
			if len(work) != 2 || work[0].Ended || !work[1].Ended || work[1].Error == "" {
				t.Errorf("work: got %+v, want a beginning and a failed end", work)
			}
			if len(failures) != 1 || failures[0].Machine != "m1" {
				t.Errorf("failures: got %+v, want that of m1", failures)
			}
			if run.Command != c.command || len(run.Errors) != 1 {
				t.Errorf("got %+v", run)
			}
		})
	}
	if _, err := os.Stat(filepath.Join(root, ".weir", "test")); err != nil {
		t.Error(err)
	}
}

func TestRuns_MarksRunCutOffWhenEngineIsKilled(t *testing.T) {
	root := t.TempDir()
	runs := &Runs{Root: root}
	ctx, cancel := context.WithCancel(t.Context())
	runs.Work(ctx, urn("Host"), machine.Create, false, func(ctx context.Context) (*p.InitializationFailed, error) {
		cancel() // simulate the engine disconnecting
		return nil, ctx.Err()
	})
	if err := runs.Close(); err != nil {
		t.Fatal(err)
	}
	if run, _ := lastRun(t, runlog.In(root, "test")); run.Outcome != runlog.CutOff {
		t.Errorf("got %+v, want it %s", run, runlog.CutOff)
	}
}

func TestRuns_UnwritableLogIsNotFatal(t *testing.T) {
	s := serveTo(t, &Runs{Log: "/dev/null/log", Plans: "/dev/null/plans"})
	inputs := mustCheck(t, "Host", bareHost(t, connectionTo(remotetest.Start(t, remotetest.Config{Name: "m1"}))), property.Map{})
	_, err := s.Create(p.CreateRequest{Urn: urn("Host"), Properties: inputs, DryRun: true})
	ignoreMissingSystemd(t, err)
}

func TestPendingDeletionWarning_IncludesShellCommand(t *testing.T) {
	warning := TopicArgs{Name: "t", ZooKeeper: []string{"10.0.0.1:2181"}}.pendingDeletionWarning("/admin/delete_topics/t")
	want := "on a cluster machine: echo 'delete /admin/delete_topics/t' | /opt/weir/kafka/current/bin/zookeeper-shell.sh 10.0.0.1:2181"
	if !strings.HasSuffix(warning, want) {
		t.Errorf("got %q, want it to end with %q", warning, want)
	}
}
