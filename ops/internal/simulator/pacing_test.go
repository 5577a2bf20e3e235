package simulator

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

type pacedScenario struct{ diskScenario }

// newPacedScenario applies the pacing, which must change nothing on the machines.
func newPacedScenario(t *testing.T) pacedScenario {
	s := pacedScenario{newDiskScenario(t, "plain:1")}
	s.file.hookDir = t.TempDir()
	if s.must("up"); !s.last.succeeded || s.last.mutations > 0 || len(s.hooks()) > 0 {
		s.fatalf("declaring the hooks made %d changes: %s", s.last.mutations, s.last.message)
	}
	return s
}

// hooks returns the hooks that have run since the last call.
func (s pacedScenario) hooks() []string {
	log := filepath.Join(s.file.hookDir, "log")
	text, _ := os.ReadFile(log) // it is absent if none has run
	_ = os.Remove(log)
	return strings.Fields(string(text))
}

// changeWorkstation drops the run logs.
func (s pacedScenario) changeWorkstation() {
	s.project = maps.Clone(s.project)
	maps.DeleteFunc(s.project, func(path string, _ []byte) bool { return strings.Contains(path, "/runs/") })
}

func (s pacedScenario) failHook(name string) (fix func()) {
	path := filepath.Join(s.file.hookDir, "fail-"+name)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		s.t.Fatal(err)
	}
	return func() { _ = os.Remove(path) }
}

// wantHooks runs a command, which must fail with the message, and must run exactly the hooks.
func (s pacedScenario) wantHooks(command, message string, hooks ...string) {
	s.t.Helper()
	s.must(command)
	if got, want := strings.Join(s.hooks(), " "), strings.Join(hooks, " "); got != want || !strings.Contains(s.last.message, message) || message == "" && s.last.message != "" {
		s.fatalf("got the hooks %q and %q, want %q and %q", got, s.last.message, want, message)
	}
}

func (s pacedScenario) restarts() int {
	return strings.Count(strings.Join(s.trace, "\n"), ": restart weir-kafka.service")
}

func TestPacing_ResumesFailedHooksElsewhere(t *testing.T) {
	for edit, command := range map[string]string{"heap": "up", "wait": "roll"} {
		t.Run(command, func(t *testing.T) {
			s := newPacedScenario(t)
			s.must(edit)
			trial := pacedScenario{diskScenario{s.fork(), t}} // reveals the order
			trial.must(command)
			all := trial.hooks()
			if len(all) != 6 {
				trial.fatalf("got the hooks %q, want two for each broker", all)
			}
			fix := s.failHook(all[0])
			s.wantHooks(command, "run the beforeRestart hook: exit status 1: fail-"+all[0], all[0])
			fix()
			fix = s.failHook(all[1])
			s.wantHooks(command, "run the afterRestart hook", all[:2]...)
			s.changeWorkstation()
			s.wantHooks(command, "run the afterRestart hook", all[1])
			fix()
			fix = s.failHook(all[5])
			s.changeWorkstation()
			s.wantHooks(command, "run the afterRestart hook", all[1:]...)
			fix()
			s.changeWorkstation()
			s.wantHooks(command, "", all[5])
			if s.restarts() != 3 {
				s.fatalf("got %d restarts, want 3", s.restarts())
			}
			s.wantHooks("up", "")
		})
	}
}

func TestPacing_UpdateRunsHookThatKilledRollOmitted(t *testing.T) {
	s := newPacedScenario(t)
	s.must("roll@1")
	before := s.hooks()
	if len(before) != 1 {
		s.fatalf("got the hooks %q, want one", before)
	}
	s.must("wait")
	s.wantHooks("up", "", strings.Replace(before[0], "before", "after", 1))
	s.wantHooks("up", "")
}

func TestPacing_FailingHookDoesNotPreventRepair(t *testing.T) {
	s := newPacedScenario(t)
	s.failHook("before-m2")
	s.must("stop:m2 wait")
	if message := s.ops("roll --yes --only m2", interruption{}); message != "" || len(s.hooks()) > 0 || s.checkRepaired() != nil {
		s.fatalf("the stopped broker was not started without hooks: %s", message)
	}
}

func TestRoll_ResumesOnAnotherWorkstation(t *testing.T) {
	s := pacedScenario{newDiskScenario(t, "plain:1")}
	s.must("roll@2 wait")
	s.changeWorkstation()
	if s.must("roll"); s.last.message != "" || s.restarts() != 3 {
		s.fatalf("got %d restarts and %q, want 3", s.restarts(), s.last.message)
	}
	s.changeWorkstation()
	if s.must("roll"); s.restarts() != 6 {
		s.fatalf("got %d restarts, want a new rolling restart", s.restarts())
	}
}

func TestPacing_RebuildRunsHooks(t *testing.T) {
	s := newPacedScenario(t)
	s.must("deleted-directory:m1")
	s.must("ops_repair_--yes_--no-verify")
	if got := s.hooks(); len(got) != 2 {
		s.fatalf("got the hooks %q, want those before and after one restart", got)
	}
}
