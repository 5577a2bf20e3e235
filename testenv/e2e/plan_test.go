package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// previewJSON holds the documented fields of `ops preview -o json`.
type previewJSON struct {
	Changes   bool
	Resources []struct {
		Type, Name, Action, Unknown string
		Machines                    []struct {
			Machine, Unreachable string
			Steps                []planStep
		}
		Order struct {
			AtOnce   []string
			OneByOne []struct{ Machine, Why string }
			Unknown  string
			Gates    struct{ Before, After, Healthy string }
		}
	}
}

type planStep struct{ Phase, Action, Kind, Target, Detail, Diff string }

// runJSON holds the documented JSON fields of `ops runs` and `ops runs show`.
type runJSON struct {
	Command, Outcome, Who string
	Changed               struct{ Created, Changed, Removed, Steps, Machines int }
	Entries               []struct {
		Resource string
		Step     *struct {
			Machine string
			planStep
		}
		Gate *struct{ Machine, Gate, Phase string }
	}
}

// line formats a step as a single line, for comparing planned steps with executed ones.
func (s planStep) line(machine string) string {
	return strings.Join([]string{machine, s.Action, s.Kind, s.Target, s.Detail, s.Diff}, " | ")
}

// changedConfig returns the shared cluster's config with a different broker setting, broker heap and topic
// setting, and with one job removed.
func changedConfig(t *testing.T) string {
	t.Helper()
	config := stackConfig
	for was, now := range map[string]string{
		"kafka: {config: {":                    "kafka: {config: {log.retention.hours: 72, ",
		"heap: 512m":                           "heap: 520m",
		"partitions: 3, replicationFactor: 3}": "partitions: 3, replicationFactor: 3, config: {retention.ms: 86400000}}",
		"      - {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}\n": "",
	} {
		if strings.Count(config, was) != 1 {
			t.Fatalf("got %d occurrences of %q in the shared cluster's stack file, want 1", strings.Count(config, was), was)
		}
		config = strings.Replace(config, was, now, 1)
	}
	return config
}

func testPreview_MatchesUp(t *testing.T) {
	p := cluster(t)
	t.Cleanup(func() { p.setFile(t, stackConfig) })
	for _, c := range []struct {
		name, config string
		// manualChange modifies the machines before the preview.
		manualChange func()
		want         []string
	}{
		{"change a broker setting, the heap and a topic setting, remove a job, and repair drift", changedConfig(t),
			func() { inside(t, "weir-3", "sh", "-c", "echo acks=0 >>/etc/weir/kafka/producer.properties") },
			[]string{"+log.retention.hours=72", "-acks=0", "set retention.ms=86400000", "remove Job producer", "stop service weir-job-producer.service", "controller"}},
		{"revert the changes", stackConfig, func() {},
			[]string{"-log.retention.hours=72", "unset retention.ms", "create Job producer", "start service weir-job-producer.service"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p.setFile(t, c.config)
			c.manualChange()
			wantAll(t, p.mustOps(t, 0, "preview").stdout, c.want...)
			var shown previewJSON
			p.decode(t, &shown, "preview")
			p.mustOps(t, 0, "up", "--no-verify")
			var run runJSON
			p.decode(t, &run, "runs", "show", "last")
			wantRunMatchesPreview(t, shown, run)
			if run.Outcome != "done" || run.Who == "" || !strings.HasPrefix(run.Command, "up ") {
				t.Errorf("last run: got %+v, want a completed ops up with its user", run)
			}
		})
	}
	p.mustOps(t, 0, "verify", "--slow", busyHost)
}

// wantRunMatchesPreview checks that each resource executed exactly the previewed steps. Parallel steps are
// compared in per-machine order, and rolling steps in overall order.
func wantRunMatchesPreview(t *testing.T, shown previewJSON, run runJSON) {
	t.Helper()
	want, got := map[string][]string{}, map[string][]string{}
	for _, r := range shown.Resources {
		resource := r.Type + " " + r.Name
		if r.Unknown != "" || r.Order.Unknown != "" {
			t.Errorf("%s: got the unknowns %s%s, want a complete preview", resource, r.Unknown, r.Order.Unknown)
		}
		steps := map[string][]planStep{}
		for _, m := range r.Machines {
			steps[m.Machine] = m.Steps
			for _, s := range m.Steps {
				key := resource + ", on its own: " + m.Machine
				want[key] = append(want[key], s.line(m.Machine))
			}
		}
		for _, turn := range r.Order.OneByOne {
			for _, s := range steps[turn.Machine] {
				if s.Phase == "switch" {
					want[resource] = append(want[resource], s.line(turn.Machine))
				}
			}
		}
	}
	for _, e := range run.Entries {
		if e.Step == nil {
			continue
		}
		line := e.Step.line(e.Step.Machine)
		key := e.Resource + ", on its own: " + e.Step.Machine
		got[key] = append(got[key], line)
		if _, ordered := want[e.Resource]; ordered && e.Step.Phase == "switch" {
			got[e.Resource] = append(got[e.Resource], line)
		}
	}
	if len(want) == 0 {
		t.Error("got an empty preview, want at least one step")
	}
	for key := range got {
		if _, ok := want[key]; !ok {
			t.Errorf("%s: got the steps %q, want none, as in the preview", key, got[key])
		}
	}
	for key, lines := range want {
		if !slices.Equal(got[key], lines) {
			t.Errorf("%s: got the steps\n  %s\nwant those of the preview\n  %s", key, strings.Join(got[key], "\n  "), strings.Join(lines, "\n  "))
		}
	}
}

func testRuns_ListsOutcomesIncludingKilledRun(t *testing.T) {
	p := cluster(t)
	var list []runJSON
	p.decode(t, &list, "runs")
	if len(list) < 2 {
		t.Fatalf("got %d runs, want the killed update and the next one", len(list))
	}
	// These are the two runs that brought up the shared cluster; see cluster.
	first, second := list[len(list)-1], list[len(list)-2]
	if first.Outcome != "cut off" || first.Changed.Steps == 0 {
		t.Errorf("killed update: got %+v, want the outcome \"cut off\" after some steps", first)
	}
	if second.Outcome != "done" || second.Changed.Created == 0 {
		t.Errorf("next update: got %+v, want the outcome \"done\" with created resources", second)
	}
	wantAll(t, p.mustOps(t, 0, "runs").stdout, "cut off", fmt.Sprintf("%d created", second.Changed.Created))
}
