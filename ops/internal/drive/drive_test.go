package drive_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pulumi/pulumi/pkg/v3/secrets/passphrase"
	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/program"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/statestore"
	"weir/provision/network/networktest"
)

const (
	sharedPassphrase = "shared by the tests"
	demoFile         = "config:\n  # kept\n  weir:cluster: {name: demo}\n"
)

var sharedSalt = sync.OnceValues(func() (string, error) {
	salt, _, err := passphrase.NewPassphraseSecretsManager(sharedPassphrase)
	return salt, err
})

// sharedSaltLine returns the first line for a stack file in a project from [newProject].
func sharedSaltLine(t *testing.T) string {
	t.Helper()
	salt, err := sharedSalt()
	if err != nil {
		t.Fatal(err)
	}
	return "encryptionsalt: " + salt + "\n"
}

// newProject creates a project with the shared passphrase and salt, because deriving a key takes a second. Pulumi caches
// keys by salt only, so any passphrase would match. Tests of passphrases and salts must use [newProjectWithoutKeys].
func newProject(t *testing.T) drive.Project {
	t.Helper()
	p := newProjectWithoutKeys(t)
	write(t, p.PassphraseFile(), sharedPassphrase+"\n")
	write(t, p.StackFile("demo"), sharedSaltLine(t)+demoFile)
	return p
}

// newProjectWithoutKeys creates a project that has never run, in a directory whose name needs quoting.
func newProjectWithoutKeys(t *testing.T) drive.Project {
	t.Helper()
	root := filepath.Join(t.TempDir(), "a project with spaces")
	write(t, filepath.Join(root, "Pulumi.yaml"), "name: weir\nruntime: go\nmain: .\noptions: {refresh: always}\n")
	write(t, filepath.Join(root, "Pulumi.demo.yaml"), demoFile)
	return drive.Project{Root: root}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func newStack(t *testing.T, p drive.Project, program pulumi.RunFunc) (*drive.Stack, *[]string) {
	t.Helper()
	var notes []string
	s, err := drive.New(p, "demo", program, func(line string) { notes = append(notes, line) })
	if err != nil {
		t.Fatal(err)
	}
	return connected(t, s), &notes
}

func connected(t *testing.T, s *drive.Stack) *drive.Stack {
	return s.With(func(o *drive.Options) { o.Network = networktest.New(t) })
}

// declare is a minimal program that exports a cluster, as the real program does.
func declare(ctx *pulumi.Context) error {
	ctx.Export("cluster", pulumi.ToSecret(pulumi.String(`{"name":"demo","machines":[{"name":"a","address":"10.0.0.1","host":{"name":"a","password":"pw"}}]}`)))
	return nil
}

func TestStack_Lifecycle(t *testing.T) {
	p := newProjectWithoutKeys(t)
	s, _ := newStack(t, p, declare)
	ctx := t.Context()
	if _, err := s.Cluster(ctx); !errors.Is(err, drive.ErrNoStack) {
		t.Errorf("before up, Cluster() gave %v, want ErrNoStack", err)
	}
	if _, err := s.Inspect(ctx, nil); !errors.Is(err, drive.ErrNoStack) {
		t.Errorf("before up, Look() gave %v, want ErrNoStack", err)
	}
	seen := 0
	if _, err := s.Up(ctx, func(events.EngineEvent) { seen++ }); err != nil {
		t.Fatal(err)
	}
	if seen == 0 {
		t.Error("up told no event")
	}
	c, err := s.Cluster(ctx)
	if err != nil || c.Name != "demo" || len(c.Machines) != 1 || c.Machines[0].Host.Password != "pw" {
		t.Errorf("Cluster() = %+v, %v", c, err)
	}
	if text, _ := os.ReadFile(stateFile(p)); bytes.Contains(text, []byte(`"pw"`)) || len(text) == 0 {
		t.Errorf("the state holds the password in the clear: %s", text)
	}
	started := time.Now()
	changes, err := s.Up(ctx, nil)
	t.Logf("up without a change took %v", time.Since(started))
	if err != nil || changes.Any() {
		t.Errorf("a second up: got changes %v and error %v, want none", changes, err)
	}
	if changes, err := s.Plan(ctx, nil); err != nil || changes.Any() {
		t.Errorf("a plan without a change: got %v, error %v, want none", changes, err)
	}
	saved, err := os.ReadFile(stateFile(p))
	if err != nil {
		t.Fatal(err)
	}
	if found, err := s.Inspect(ctx, nil); err != nil || len(found) != 0 {
		t.Errorf("a look at a stack without resources: got %+v, %v", found, err)
	}
	if now, err := os.ReadFile(stateFile(p)); err != nil || !bytes.Equal(now, saved) {
		t.Errorf("a look saved something (error %v)", err)
	}
	if _, err := s.Refresh(ctx, nil); err != nil {
		t.Error(err)
	}
	if _, err := s.Destroy(ctx, nil); err != nil {
		t.Error(err)
	}
	if logs, err := os.Stat(filepath.Join(p.Root, ".weir", "pulumi", "logs")); err != nil || logs.IsDir() {
		t.Errorf("Pulumi logs each run, which takes a tenth of its time (error %v)", err)
	}
	if err := s.Forget(); err != nil || s.Exists() {
		t.Errorf("after Forget (error %v) the stack exists: %v", err, s.Exists())
	}
	text, err := os.ReadFile(p.StackFile("demo"))
	if err != nil || !bytes.Contains(text, []byte("# kept")) {
		t.Errorf("the stack's config lost a comment: %s, error %v", text, err)
	}
}

// A teammate has the stack file from version control, but no .weir directory.
func TestClone_ReportsMissingStateAndKeys(t *testing.T) {
	p := newProjectWithoutKeys(t)
	write(t, p.StackFile("demo"), "encryptionsalt: v1:abc=:v1:def:ghi\nconfig:\n  weir:cluster: {name: demo}\n")
	s, _ := newStack(t, p, declare)
	_, cluster := s.Cluster(t.Context())
	_, plan := s.Plan(t.Context(), nil)
	_, up := s.Up(t.Context(), nil)
	for what, err := range map[string]error{"status": cluster, "preview": plan, "up": up} {
		if !errors.Is(err, drive.ErrElsewhere) || !strings.Contains(err.Error(), "copy .weir") || !strings.Contains(err.Error(), "ops secret reset") {
			t.Errorf("%s: got %v, want that the state and keys are missing, and what to do", what, err)
		}
	}
	write(t, p.StackFile("demo"), "encryptionsalt: v1:abc=:v1:def:ghi\nconfig:\n  weir:cluster: {machines: [{name: a, container: true}]}\n")
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "ops secret reset") || strings.Contains(err.Error(), "ops down") {
		t.Errorf("with containers: got %v, want advice by which they stay", err)
	}
	if _, err := os.Stat(p.PassphraseFile()); err == nil {
		t.Error("a new passphrase was made, which opens nothing")
	}
}

func TestCluster_ReadsHiddenOutput(t *testing.T) {
	inventory := pulumi.String(`{"name":"demo"}`)
	for kind, value := range map[string]pulumi.Input{"plain": inventory, "secret": pulumi.ToSecret(inventory)} {
		s, _ := newStack(t, newProject(t), func(ctx *pulumi.Context) error {
			ctx.Export(program.HiddenOutput, value)
			return nil
		})
		if _, err := s.Up(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		if c, err := s.Cluster(t.Context()); err != nil || c.Name != "demo" {
			t.Errorf("%s: got %+v and %v, want cluster demo", kind, c, err)
		}
	}
}

func TestStack_WorksWithoutCLI(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("HOME", t.TempDir()) // the CLI would be installed under HOME
	p := newProjectWithoutKeys(t)
	s, _ := newStack(t, p, func(ctx *pulumi.Context) error {
		ctx.Export("cluster", pulumi.String(`{"name":"demo","machines":[{"name":"a","address":"10.0.0.1","host":{"name":"a"}}]}`))
		return nil
	})
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if c, err := s.Cluster(t.Context()); err != nil || c.Name != "demo" || len(c.Machines) != 1 {
		t.Errorf("Cluster() = %+v, %v", c, err)
	}
	text, _ := os.ReadFile(p.StackFile("demo"))
	if !bytes.HasPrefix(text, []byte("encryptionsalt:")) || !bytes.HasSuffix(text, []byte("weir:cluster: {name: demo}\n")) {
		t.Errorf("the stack file is\n%swant the salt of its secrets first, and the cluster last", text)
	}
	if err := s.SetSecret(t.Context(), "sudoPassword", "x"); err != nil {
		t.Fatal(err)
	}
	if now, _ := os.ReadFile(p.StackFile("demo")); !bytes.HasPrefix(now, []byte("encryptionsalt:")) || !bytes.Contains(now, []byte("secure:")) || !bytes.HasSuffix(now, []byte("weir:cluster: {name: demo}\n")) {
		t.Errorf("with a secret, the stack file is\n%swant the cluster last", now)
	}
}

// A regenerated stack file has no salt. If it got a different salt than the state, the engine would derive two
// keys at every start.
func TestPlan_CopiesSaltFromState(t *testing.T) {
	p := newProjectWithoutKeys(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(p.StackFile("demo"))
	if err != nil {
		t.Fatal(err)
	}
	salt := regexp.MustCompile(`(?m)^encryptionsalt:.*\n`)
	write(t, p.StackFile("demo"), salt.ReplaceAllString(string(before), ""))
	if _, err := s.Plan(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if now, err := os.ReadFile(p.StackFile("demo")); err != nil || !bytes.Equal(now, before) {
		t.Errorf("the stack file is (error %v)\n%swant, as before,\n%s", err, now, before)
	}
}

func TestStack_OperationsWorkOnEmptyState(t *testing.T) {
	for name, op := range map[string]func(*drive.Stack) error{
		"inspect": func(s *drive.Stack) error { _, err := s.Inspect(t.Context(), nil); return err },
		"refresh": func(s *drive.Stack) error { _, err := s.Refresh(t.Context(), nil); return err },
		"destroy": func(s *drive.Stack) error { _, err := s.Destroy(t.Context(), nil); return err },
		"up":      func(s *drive.Stack) error { _, err := s.Up(t.Context(), nil); return err },
		"cluster": func(s *drive.Stack) error {
			if _, err := s.Cluster(t.Context()); !errors.Is(err, drive.ErrUnfinished) {
				return fmt.Errorf("got %v, want ErrUnfinished", err)
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProjectWithoutKeys(t)
			write(t, stateFile(p), `{"version":3,"checkpoint":{"stack":"organization/weir/demo"}}`)
			s, _ := newStack(t, p, declare)
			if err := op(s); err != nil {
				t.Error(err)
			}
		})
	}
}

func stateFile(p drive.Project) string {
	return filepath.Join(p.Root, ".weir/state/.pulumi/stacks/weir/demo.json")
}

func TestUp_ReportsProgramErrorOnce(t *testing.T) {
	s, _ := newStack(t, newProject(t), func(*pulumi.Context) error { return errors.New("the moon is full") })
	_, err := s.Up(t.Context(), nil)
	var engine *drive.EngineError
	if !errors.As(err, &engine) || !strings.Contains(err.Error(), "the moon is full") {
		t.Fatalf("got %v, want an EngineError that quotes the program", err)
	}
	if strings.Count(err.Error(), "the moon is full") != 1 {
		t.Errorf("says it more than once: %v", err)
	}
}

func TestPlan_ErrorNamesPreview(t *testing.T) {
	s, _ := newStack(t, newProject(t), func(*pulumi.Context) error { return errors.New("the moon is full") })
	if _, err := s.Plan(t.Context(), nil); err == nil || !strings.HasPrefix(err.Error(), "preview of stack demo failed:") {
		t.Errorf("got %v, want that the preview failed", err)
	}
}

// If the engine fails before its first event, the event stream is never closed.
func TestUp_ReturnsOnFailureBeforeFirstEvent(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	write(t, stateFile(p), "{ this is no state")
	_, err := s.Up(t.Context(), nil)
	var engine *drive.EngineError
	if !errors.As(err, &engine) || len(engine.Messages) == 0 {
		t.Errorf("got %v, want an EngineError with what the CLI said", err)
	}
	if err := s.Forget(); err != nil || s.Exists() {
		t.Errorf("Forget of a damaged state: %v; exists %v", err, s.Exists())
	}
}

func TestLock_ClearedIfHolderIsDead(t *testing.T) {
	dead := exec.Command("true")
	if err := dead.Run(); err != nil {
		t.Fatal(err)
	}
	// In a container without an init process, a dead process remains a zombie.
	program := filepath.Join(t.TempDir(), "pulumi")
	if err := os.Symlink("/bin/true", program); err != nil {
		t.Fatal(err)
	}
	zombie := exec.Command(program)
	if err := zombie.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = zombie.Wait() })
	for name, pid := range map[string]int{"dead": dead.Process.Pid, "zombie": zombie.Process.Pid} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			s, notes := newStack(t, p, declare)
			write(t, lockFile(p), lockText(t, pid, hostname(t)))
			if _, err := s.Up(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(strings.Join(*notes, "\n"), "removed a stale lock") {
				t.Errorf("said %q, want that the lock was cleared", *notes)
			}
		})
	}
}

func TestLock_FailsIfStaleLockCannotBeRemoved(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	write(t, filepath.Join(lockFile(p), "a directory"), "")
	before, _ := os.ReadFile("/proc/self/comm") // does not exist on macOS
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "remove stale lock: ") {
		t.Errorf("got %v, want the reason", err)
	}
	if after, _ := os.ReadFile("/proc/self/comm"); !bytes.Equal(after, before) {
		t.Errorf("this process is still called %s", after)
	}
}

func TestLock_RespectsOtherHost(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	write(t, lockFile(p), lockText(t, 1, "elsewhere"))
	_, err := s.Up(t.Context(), nil)
	var locked *statestore.LockedError
	if !errors.As(err, &locked) || !strings.Contains(err.Error(), "elsewhere") {
		t.Errorf("got %v, want a LockedError that names the computer", err)
	}
}

func TestPlan_ReadOnlyDoesNotWaitForLock(t *testing.T) {
	p := newProject(t)
	s, notes := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	write(t, lockFile(p), lockText(t, 1, "elsewhere"))
	if _, err := s.Plan(t.Context(), nil); err == nil {
		t.Error("the plan of an up did not wait")
	}
	s.ReadOnly = true
	if _, err := s.Plan(t.Context(), nil); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(lockFile(p)); err != nil || len(*notes) > 0 {
		t.Errorf("the lock: %v; said %q", err, *notes)
	}
}

// Neither run sees the other's lock at startup, because the engine takes the lock later.
func TestUp_SerializesConcurrentRuns(t *testing.T) {
	p := newProject(t)
	slow := func(ctx *pulumi.Context) error {
		time.Sleep(time.Second) // give the other run's engine time to start
		return declare(ctx)
	}
	first, _ := newStack(t, p, declare)
	if _, err := first.Up(t.Context(), nil); err != nil { // create the stack first
		t.Fatal(err)
	}
	ended := make(chan error)
	for range 2 {
		s, _ := newStack(t, p, slow)
		go func() {
			_, err := s.Up(t.Context(), nil)
			ended <- err
		}()
	}
	for range 2 {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

func lockFile(p drive.Project) string {
	return filepath.Join(p.Root, ".weir/state/.pulumi/locks/organization/weir/demo/x.json")
}

func lockText(t *testing.T, pid int, host string) string {
	t.Helper()
	text, err := json.Marshal(map[string]any{"pid": pid, "username": "u", "hostname": host, "timestamp": time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func hostname(t *testing.T) string {
	t.Helper()
	name, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	return name
}

func TestUp_RetriesPendingCreations(t *testing.T) {
	p := newProject(t)
	s, notes := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(stateFile(p))
	if err != nil {
		t.Fatal(err)
	}
	const urn = "urn:pulumi:demo::weir::pulumi:pulumi:Stack::weir-demo"
	pending := fmt.Sprintf(`"pending_operations": [{"type": "creating", "resource": {"urn": %q, "custom": false, "type": "pulumi:pulumi:Stack"}}], "resources"`, urn)
	broken := strings.Replace(string(text), `"resources"`, pending, 1)
	write(t, stateFile(p), broken)
	s.FollowUp = event.ThisUp
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if len(*notes) != 1 || !strings.Contains((*notes)[0], "killed before it finished; resuming it now") {
		t.Errorf("said %q, want one line about the killed run, and that this one resumes it", *notes)
	}
	if text, _ := os.ReadFile(stateFile(p)); bytes.Contains(text, []byte("pending_operations")) {
		t.Errorf("the state still has pending operations: %s", text)
	}
}

func TestUp_ReportsInterruptedRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	s, _ := newStack(t, newProject(t), func(p *pulumi.Context) error {
		cancel()
		<-p.Context().Done()
		return p.Context().Err()
	})
	_, err := s.Up(ctx, nil)
	if !drive.IsInterrupted(err) || !strings.Contains(err.Error(), "interrupted before any changes were made") {
		t.Errorf("got %v, want an interruption that changed nothing", err)
	}
}

func TestUp_ReportsKilledEngine(t *testing.T) {
	p := newProjectWithoutKeys(t)
	write(t, p.StackFile("demo"), "secretsprovider: awskms://a-key\n") // forces the use of the CLI
	engine := filepath.Join(p.Root, "bin", "pulumi")
	write(t, engine, "#!/bin/sh\nkill -KILL $$\n")
	if err := os.Chmod(engine, 0o755); err != nil {
		t.Fatal(err)
	}
	preferStubCLI(t, p)
	s, _ := newStack(t, p, declare)
	_, err := s.Up(t.Context(), nil)
	killed, ok := errors.AsType[*drive.EngineError](err)
	if !ok || !killed.Killed || !strings.Contains(err.Error(), "the next run will resume") || strings.Contains(err.Error(), "code:") {
		t.Errorf("got %v, want that the engine was killed, and what to do", err)
	}
}

func TestFind_SearchesParentDirectories(t *testing.T) {
	root := t.TempDir()
	write(t, filepath.Join(root, "Pulumi.yaml"), "name: weir\n")
	deep := filepath.Join(root, "a", "b")
	write(t, filepath.Join(deep, "x"), "")
	p, err := drive.Find(deep)
	if err != nil || p.Root != root {
		t.Errorf("Find(%s) = %v, %v; want %s", deep, p.Root, err, root)
	}
	if p, err := drive.Find(filepath.Dir(root)); err == nil {
		t.Errorf("Find outside of a project gave %s, want an error", p.Root)
	}
}

func TestCheckName_RejectsUnsafeNames(t *testing.T) {
	for _, name := range []string{"", "../x", "a/b", ".hidden", "a b", strings.Repeat("a", 101)} {
		if drive.CheckName(name) == nil {
			t.Errorf("CheckName(%q) accepts it", name)
		}
	}
	if err := drive.CheckName("article-2.test_x"); err != nil {
		t.Error(err)
	}
}

// A custom program declared extra resources in the same stack, which ops would treat as removed.
func TestPlan_RefusesToRemoveForeignResources(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, func(ctx *pulumi.Context) error {
		var bucket pulumi.ResourceState
		return ctx.RegisterComponentResource("ours:index:Bucket", "invoices", &bucket)
	})
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, p, declare)
	if _, err := s.Plan(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "invoices") || !strings.Contains(err.Error(), "manage this stack with pulumi") {
		t.Errorf("got %v, want the resource, and what to use", err)
	}
}

// preferStubCLI puts the project's bin directory first in PATH, and removes those with a Pulumi CLI. That CLI would
// otherwise run instead of the stub, and contact the cloud service that the stack file names.
func preferStubCLI(t *testing.T, p drive.Project) {
	dirs := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, "pulumi"))
		return err == nil
	})
	dirs = slices.Insert(dirs, 0, filepath.Join(p.Root, "bin"))
	t.Setenv("PATH", strings.Join(dirs, string(filepath.ListSeparator)))
}
