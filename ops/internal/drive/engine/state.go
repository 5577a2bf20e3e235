package engine

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/google/renameio/v2"
	"github.com/pulumi/pulumi/pkg/v3/display"
	"github.com/pulumi/pulumi/pkg/v3/engine"
	"github.com/pulumi/pulumi/pkg/v3/resource/deploy"
	"github.com/pulumi/pulumi/pkg/v3/resource/stack"
	"github.com/pulumi/pulumi/pkg/v3/secrets"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/common/encoding"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	"github.com/pulumi/pulumi/sdk/v3/go/common/version"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// checkpoint reads the state file.
func (s Stack) checkpoint() (*apitype.CheckpointV3, error) {
	text, err := os.ReadFile(s.State)
	if err != nil {
		return nil, err
	}
	saved, _, _, err := stack.UnmarshalVersionedCheckpointToLatestCheckpoint(encoding.JSON, text)
	return saved, err
}

// snapshot loads and decrypts the state. An empty state uses key for its secrets.
func (s Stack) snapshot(ctx context.Context, key secrets.Manager) (*deploy.Snapshot, error) {
	saved, err := s.checkpoint()
	if err != nil {
		return nil, err
	}
	base, err := stack.DeserializeCheckpoint(ctx, s.Keys, saved)
	if err != nil {
		return nil, err
	}
	if base == nil { // no operation has run yet
		return &deploy.Snapshot{SecretsManager: key}, nil
	}
	return base, base.VerifyIntegrity()
}

// Outputs returns the stack's latest outputs with secrets decrypted.
func (s Stack) Outputs(ctx context.Context) (map[string]any, error) {
	saved, err := s.checkpoint()
	if err != nil || saved.Latest == nil {
		return nil, err
	}
	outputs, err := stack.DeserializeStackOutputs(ctx, *saved.Latest, s.Keys)
	return outputs.MapRepl(nil, unwrapSecret), err
}

// ResourceOutputs is like Outputs for the resource with the given URN.
func (s Stack) ResourceOutputs(ctx context.Context, urn string) (map[string]any, error) {
	saved, err := s.snapshot(ctx, nil)
	if err != nil {
		return nil, err
	}
	for _, r := range saved.Resources {
		if string(r.URN) == urn {
			return r.Outputs.MapRepl(nil, unwrapSecret), nil
		}
	}
	return nil, fmt.Errorf("the state has no resource %s", urn)
}

// Export returns the deployment in the state as JSON, with secrets decrypted as by pulumi stack export --show-secrets.
func (s Stack) Export(ctx context.Context) ([]byte, error) {
	saved, err := s.snapshot(ctx, nil)
	if saved == nil { // otherwise, the error is only a failed integrity check
		return nil, err
	}
	deployment, err := stack.SerializeDeployment(ctx, saved, true)
	if err != nil {
		return nil, err
	}
	return json.Marshal(deployment)
}

// siblingStacks resolves a custom program's references to other stacks in the same backend.
type siblingStacks struct{ Stack }

// GetStackOutputs returns the outputs of a stack. name is either a stack in this project or
// organization/PROJECT/STACK.
func (n siblingStacks) GetStackOutputs(ctx context.Context, name string, _ func(error) error) (property.Map, error) {
	parts := strings.Split(name, "/")
	dir := filepath.Dir(n.State)
	if len(parts) == 3 {
		dir = filepath.Join(filepath.Dir(dir), parts[1])
	}
	n.State = filepath.Join(dir, parts[len(parts)-1]+".json")
	saved, err := n.checkpoint()
	if err != nil || saved.Latest == nil {
		return property.Map{}, err
	}
	outputs, err := stack.DeserializeStackOutputs(ctx, *saved.Latest, n.Keys)
	return resource.FromResourcePropertyMap(outputs), err
}

// GetStackResourceOutputs always fails. Current Pulumi SDKs no longer call it.
func (siblingStacks) GetStackResourceOutputs(context.Context, string) (property.Map, error) {
	return property.Map{}, errors.New("reading the resources of another stack requires the Pulumi CLI")
}

// unwrapSecret returns the plaintext of a secret property value.
func unwrapSecret(value resource.PropertyValue) (any, bool) {
	if !value.IsSecret() {
		return nil, false
	}
	return value.SecretValue().Element.MapRepl(nil, unwrapSecret), true
}

// snapshotManager saves the state before and after each mutating step. It replays the steps with the engine's test
// journal, because Pulumi's supported snapshot managers import the cloud SDKs. The journal's API can change in any
// release, so TestRun_SavesStateAroundEveryStep checks it with the real engine.
type snapshotManager struct {
	stack Stack
	name  tokens.QName
	base  *deploy.Snapshot // modified in place by the engine

	mu    sync.Mutex
	steps engine.JournalEntries

	// saving is held while the file is written, and guards the fields below.
	saving sync.Mutex
	// savedSteps is the number of journal entries that the file includes.
	savedSteps int
	backedUp   bool
}

// add appends a journal entry for a step. If save is true, it returns only when the state file includes the entry.
// The entries that are added during one write share the next, because each write has the size of the whole state.
func (k *snapshotManager) add(kind engine.TestJournalEntryKind, step deploy.Step, save bool) error {
	k.mu.Lock()
	k.steps = append(k.steps, engine.TestJournalEntry{Kind: kind, Step: step})
	position := len(k.steps)
	k.mu.Unlock()
	if !save {
		return nil
	}
	k.saving.Lock()
	defer k.saving.Unlock()
	if k.savedSteps >= position {
		return nil
	}
	return k.save()
}

// mutates reports whether a step changes anything.
func mutates(step deploy.Step) bool {
	return step.Op() != deploy.OpSame && step.Op() != deploy.OpRefresh
}

// BeginMutation records the start of a step, so that it shows up as pending if this process is killed.
func (k *snapshotManager) BeginMutation(step deploy.Step) (engine.SnapshotMutation, error) {
	return k, k.add(engine.TestJournalEntryBegin, step, mutates(step))
}

// End records the result of a step.
func (k *snapshotManager) End(step deploy.Step, done bool) error {
	kind := engine.TestJournalEntryFailure
	if done {
		kind = engine.TestJournalEntrySuccess
	}
	return k.add(kind, step, mutates(step))
}

// RegisterResourceOutputs records the outputs of the stack or of a component resource.
func (k *snapshotManager) RegisterResourceOutputs(step deploy.Step) error {
	was, is := step.Old(), step.New()
	return k.add(engine.TestJournalEntryOutputs, step, was == nil || is == nil || !was.Outputs.DeepEquals(is.Outputs))
}

// Write, RebuiltBaseState and SetSnippets are no-ops, because the engine modifies the base snapshot in place
// and no program uses snippets.
func (*snapshotManager) Write(*deploy.Snapshot) error         { return nil }
func (*snapshotManager) RebuiltBaseState() error              { return nil }
func (*snapshotManager) SetSnippets([]resource.Snippet) error { return nil }

// SupportsStateMigrations reports false, so a program with a state migration requires the Pulumi CLI. The journal
// rewrites resources in place whenever it replays a migration, which is unsafe while the engine uses them.
func (*snapshotManager) SupportsStateMigrations() bool { return false }

// StateMigration always fails.
func (*snapshotManager) StateMigration(*deploy.StateMigrationTransaction) error {
	return deploy.ErrStateMigrationsUnsupported
}

// Close saves the state, including the results of read-only steps.
func (k *snapshotManager) Close() error {
	k.saving.Lock()
	defer k.saving.Unlock()
	return k.save()
}

// save writes the state even if it fails its integrity check, because it is the only record of the steps taken.
func (k *snapshotManager) save() error {
	k.mu.Lock()
	steps := k.steps
	k.mu.Unlock()
	now, broken := steps.Snap(k.base)
	now.Manifest = deploy.Manifest{Time: time.Now(), Version: version.Version}
	now.Manifest.Magic = now.Manifest.NewMagic()
	text, err := encodeCheckpoint(k.name, now)
	if err != nil {
		return err
	}
	file := k.stack.State
	if !k.backedUp { // back up the state from before this run
		k.backedUp = true
		if err := preserve(file, file+".bak"); err != nil {
			return err
		}
	}
	if err := errors.Join(broken, write(file, text)); err != nil {
		return err
	}
	k.savedSteps = len(steps)
	return nil
}

// encodeCheckpoint returns the contents of a state file. It matches [stack.SerializeCheckpoint], which takes
// several times as long, because its indented JSON has to be compacted again.
func encodeCheckpoint(name tokens.QName, snapshot *deploy.Snapshot) ([]byte, error) {
	deployment, schema, features, err := stack.SerializeDeploymentWithMetadata(context.Background(), snapshot, false)
	if err != nil {
		return nil, err
	}
	return compact(struct {
		apitype.VersionedCheckpoint
		Checkpoint apitype.CheckpointV3 `json:"checkpoint"`
	}{apitype.VersionedCheckpoint{Version: schema, Features: features}, apitype.CheckpointV3{Stack: name, Latest: deployment}})
}

// preserve copies file to name. It uses a hard link if the file system supports it, which is safe because the
// file is only ever replaced, never modified.
func preserve(file, name string) error {
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if os.Link(file, name) == nil {
		return nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return write(name, text)
}

// write replaces a file atomically. A new file gets mode 0600.
func write(file string, text []byte) error {
	return renameio.WriteFile(file, text, 0o600, renameio.WithExistingPermissions(), renameio.WithTempDir(filepath.Dir(file)))
}

// compact encodes value as JSON in the same format as the CLI.
func compact(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return text.Bytes(), err
}

// HistoryEntry is one operation in a stack's history, in the CLI's format.
type HistoryEntry struct {
	Kind            apitype.UpdateKind      `json:"kind"`
	StartTime       int64                   `json:"startTime"`
	Message         string                  `json:"message"`
	Environment     map[string]string       `json:"environment"`
	Config          config.Map              `json:"config"`
	Version         int                     `json:"version"`
	Result          string                  `json:"result"`
	EndTime         int64                   `json:"endTime"`
	ResourceChanges display.ResourceChanges `json:"resourceChanges,omitempty"`
}

// record adds an operation to the stack's history, together with a copy of the resulting state.
func (s Stack) record(at engine.UpdateInfo, kind apitype.UpdateKind, start time.Time, changed display.ResourceChanges, failed error) error {
	done := HistoryEntry{Kind: kind, StartTime: start.Unix(), EndTime: time.Now().Unix(), Config: at.Target.Config, Result: "succeeded", ResourceChanges: changed}
	if failed != nil {
		done.Result = "failed"
	}
	done.Message, done.Environment = commit(at.Root)
	done.Message = cmp.Or(s.Message, done.Message)
	text, err := compact(done)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.History, 0o700); err != nil {
		return err
	}
	now := time.Now().UnixNano()
	prefix := filepath.Join(s.History, fmt.Sprintf("%s-%d", s.Name, now))
	saved, err := os.ReadFile(s.State)
	return errors.Join(err, write(prefix+".history.json", text), os.WriteFile(prefix+".checkpoint.json", saved, 0o600),
		os.MkdirAll(s.Backups, 0o700), os.WriteFile(filepath.Join(s.Backups, fmt.Sprintf("%s.%d.json", s.Name, now)), saved, 0o600))
}

// commit returns the message and metadata of the checked-out Git commit, if any.
func commit(dir string) (message string, about map[string]string) {
	about = map[string]string{}
	git := exec.Command("git", "log", "-1", "--format=%H%n%an%n%ae%n%s")
	git.Dir = dir
	out, err := git.Output()
	if lines := strings.SplitN(strings.TrimSpace(string(out)), "\n", 4); err == nil && len(lines) == 4 {
		about["git.head"], about["git.author"], about["git.author.email"] = lines[0], lines[1], lines[2]
		message = lines[3]
	}
	return message, about
}
