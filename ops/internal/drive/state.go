package drive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/renameio/v2"

	"weir/infra/stack/component/machines"
	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/infra/stack/program"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive/state"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/workstation/relocate"
	"weir/provision/workstation/runlog"
)

// clusterOutput is the name of the stack output that describes the cluster.
const clusterOutput = "cluster"

// ErrUnfinished indicates that no update of the stack has completed yet.
var ErrUnfinished = errors.New("has not been fully deployed")

// Cluster returns the selected cluster as of the last successful update, including its SSH secrets. It returns
// ErrNoStack if the stack does not exist, and ErrUnfinished if no update has completed.
func (s *Stack) Cluster(ctx context.Context) (inventory.Cluster, error) {
	if !s.Exists() {
		return inventory.Cluster{}, s.noStackError()
	}
	saved, err := s.saved()
	if err != nil {
		return inventory.Cluster{}, fmt.Errorf("%w; %s", err, s.RestoreHint())
	}
	component, err := saved.Component(s.Project.Cluster)
	if err != nil {
		return inventory.Cluster{}, err
	}
	var c inventory.Cluster
	if component != nil {
		c, err = s.describedBy(ctx, component)
	} else {
		c, err = s.described(ctx, saved)
	}
	containers := saved.Of(component).Machines("Machine") // the container machines
	login := remote.NewLogins(s.Options.Pinned).Of        // the last update may have used another operator's credentials
	if len(s.Options.Pinned) == 0 {                       // the stack file could not be read
		home, _ := os.UserHomeDir() // without one, only the project is searched
		local := relocate.New(s.Project.Root, home)
		login = func(h remote.Host) remote.Host { return defaultLogin(local.Host(h)) }
	}
	for i := range c.Machines {
		m := &c.Machines[i]
		m.Host.Container = m.Host.Container || containers[m.Name] // earlier versions did not record this
		m.Host = login(m.Host)
	}
	return c, err
}

// defaultLogin falls back to the user's first default SSH key and known_hosts file if the key used by the last
// update is not readable.
func defaultLogin(h remote.Host) remote.Host {
	if h.CanReadKey() {
		return h
	}
	var own remote.Host
	home, _ := os.UserHomeDir() // without a home directory, no default keys are found
	for _, name := range slices.Backward(machines.UsualKeys) {
		if key := filepath.Join(home, ".ssh", name); config.Readable(key) {
			own.User, own.PrivateKeyFile = h.User, key
		}
	}
	known := filepath.Join(home, ".ssh", "known_hosts")
	if h.KnownHosts != "" && !config.Readable(h.KnownHosts) && config.Readable(known) {
		own.KnownHosts = known
	}
	return h.WithLogin(own)
}

// noStackError returns the error for a stack without a state, including a hint.
func (s *Stack) noStackError() error {
	if err := cmp.Or(s.checkNotMoved(), s.checkNotCompressed(), s.elsewhere()); err != nil {
		return err
	}
	others, declared := s.Project.Declared(s.Name)
	what := "; create it with `ops up --stack " + s.Name + "`"
	if !declared && s.Project.HasOwnProgram() {
		what = cmp.Or(others, "; create it with pulumi stack init "+s.Name+" and pulumi up, or set PULUMI_BACKEND_URL if it is in another backend")
	} else if !declared {
		what = cmp.Or(others, "; create its stack file with `ops init "+s.Name+"`")
	}
	return fmt.Errorf("stack %s %w%s", s.Name, ErrNoStack, what)
}

// described returns the cluster from the stack's output.
func (s *Stack) described(ctx context.Context, saved state.State) (c inventory.Cluster, err error) {
	// If the output is not secret, read it directly from the state. Decrypting it would take half a second.
	name := clusterOutput
	if saved.Output(program.HiddenOutput) != nil {
		name = program.HiddenOutput
	}
	var plain string // a secret is stored as an object, not a string
	if value := saved.Output(name); json.Unmarshal(value, &plain) == nil {
		return c, decodeCluster(value, &c)
	}
	outputs, err := s.outputs(ctx)
	if err != nil {
		return c, err
	}
	value, ok := outputs[name]
	if !ok {
		return c, fmt.Errorf("stack %s %w; run `ops up --stack %s`", s.Name, ErrUnfinished, s.Name)
	}
	return c, decodeCluster(value, &c)
}

// outputs returns the stack's outputs with secrets decrypted.
func (s *Stack) outputs(ctx context.Context) (outputs map[string]json.RawMessage, err error) {
	var text []byte
	if s.Project.usesExternalSecrets(s.Name) {
		var out string
		out, err = s.cli.Output(ctx, "stack", "output", "--json", "--show-secrets", "--stack", s.Name)
		text = []byte(out)
	} else {
		var values map[string]any
		if values, err = s.engine("").Outputs(ctx); err == nil {
			text, err = json.Marshal(values)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the outputs of stack %s: %s", s.Name, cause(err.Error()))
	}
	return outputs, json.Unmarshal(text, &outputs)
}

// Logins returns the credentials of the selected cluster's Kafka users, keyed by username. The result contains plaintext
// passwords.
func (s *Stack) Logins(ctx context.Context) (logins map[string]users.Login, err error) {
	if !s.Exists() {
		return nil, s.noStackError()
	}
	component, err := s.State().Component(s.Project.Cluster)
	if err != nil {
		return nil, err
	}
	var outputs map[string]json.RawMessage
	if component != nil {
		outputs, err = s.outputsOf(ctx, component)
	} else {
		outputs, err = s.outputs(ctx)
	}
	if err != nil || outputs[users.Output] == nil {
		return nil, err
	}
	return logins, decode(users.Output, outputs[users.Output], &logins)
}

// Hosts returns the machines that an update has started to set up, whether or not it finished.
func (s *Stack) Hosts() map[string]bool { return s.State().Machines("Host") }

// decodeCluster decodes a JSON object, or a JSON string that contains one.
func decodeCluster(value json.RawMessage, c *inventory.Cluster) error {
	defer c.Complete() // a custom program may omit default values
	return decode(clusterOutput, value, c)
}

// decode decodes a stack output, which is either JSON or a string that contains JSON.
func decode(output string, value json.RawMessage, into any) error {
	var text string
	if json.Unmarshal(value, &text) == nil {
		value = json.RawMessage(text)
	}
	if err := json.Unmarshal(value, into); err != nil {
		return fmt.Errorf("decode stack output %q: %w", output, err)
	}
	return nil
}

// Forget removes the stack's state, history, backups, locks and keys, even if the state is corrupt. It keeps
// the stack file, the run logs, which record who removed the stack, and the CA, which clients of the remaining
// data trust.
func (s *Stack) Forget() error {
	if err := s.Store.Remove(context.Background()); err != nil {
		return err
	}
	return s.Project.ClearStackDir(s.Name)
}

// CAFile returns the path of the CA file of a cluster with TLS. The provider writes it, and deletes it
// together with the cluster's data.
func (p Project) CAFile(cluster string) string {
	return filepath.Join(p.StackDir(cluster), "authority.pem")
}

// ClearStackDir removes everything in a stack's directory except the run logs and the CA file. It removes the
// directory too if it is then empty.
func (p Project) ClearStackDir(stack string) error {
	dir := p.StackDir(stack)
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	errs := []error{err}
	for _, f := range files {
		if path := filepath.Join(dir, f.Name()); path != string(p.Runs(stack)) && path != p.CAFile(stack) {
			errs = append(errs, os.RemoveAll(path))
		}
	}
	os.Remove(dir) // succeeds only if the directory is empty
	return errors.Join(errs...)
}

// Runs returns the directory of a stack's run logs.
func (p Project) Runs(stack string) runlog.Dir { return runlog.In(p.Root, stack) }

// RemoveSharedFiles removes the files shared by all stacks once no state is left, counting moved states and states under a
// former project name. The passphrase is always kept, because a stack in another branch or backend may need it.
func (p Project) RemoveSharedFiles() error {
	states, err := filepath.Glob(filepath.Join(p.localStateDir(), ".pulumi", "stacks", "*", "*"))
	if err != nil || len(states) > 0 {
		return err
	}
	errs := []error{os.RemoveAll(p.localStateDir()), os.RemoveAll(p.home())}
	if left, err := os.ReadDir(filepath.Join(p.Root, workDir)); err == nil && len(left) == 1 {
		errs = append(errs, os.RemoveAll(p.ignoreFile()))
	}
	os.Remove(filepath.Join(p.Root, workDir)) // succeeds only if the directory is empty
	return errors.Join(errs...)
}

// Damaged returns an error if the state exists but cannot be read.
func (s *Stack) Damaged() error {
	_, err := s.saved()
	return err
}

// saved returns the stack's state, or the zero value if it does not exist.
func (s *Stack) saved() (state.State, error) {
	saved, err := state.Read(s.Store.StateFile())
	if errors.Is(err, fs.ErrNotExist) {
		return saved, nil
	}
	if err != nil {
		return saved, fmt.Errorf("cannot read the state of stack %s: %w", s.Name, err)
	}
	return saved, nil
}

// RestoreHint returns advice on how to recover from a corrupt state.
func (s *Stack) RestoreHint() string {
	file := s.Store.StateFile()
	restore := "restore " + remote.Quote(file) + " from a backup"
	if _, err := os.Stat(file + ".bak"); err == nil {
		restore = fmt.Sprintf("restore the previous version of the state with cp %s %s", remote.Quote(file+".bak"), remote.Quote(file))
	}
	if s.Project.HasOwnProgram() { // the state also holds that program's other resources
		return restore
	}
	return restore + "; alternatively, discard the state with `ops down --forget --stack " + s.Name + "`, which leaves the machines unchanged, and rebuild it with `ops up`"
}

// clusterIDFile returns the path of the file that stores the Kafka cluster ID, as first seen or as of the last
// update. The file is removed with the stack. pulumi destroy leaves it, so a Cluster resource that is created again
// gets a new file.
func (p Project) clusterIDFile(stack string) string {
	name := "cluster-id"
	known, _ := state.Read(p.StateFile(stack)) // the commands report an unreadable state and an invalid selection
	if c, _ := known.Component(p.Cluster); c != nil {
		name += fmt.Sprintf("-%.8x", sha256.Sum256([]byte(c.URN+" "+c.Created)))
	}
	return filepath.Join(p.StackDir(stack), name)
}

// ClusterID returns the recorded Kafka cluster ID of a stack, or "".
func (p Project) ClusterID(stack string) string {
	text, err := os.ReadFile(p.clusterIDFile(stack))
	if err != nil { // the ID is recorded again on the next connection
		return ""
	}
	return strings.TrimSpace(string(text))
}

// KeepClusterID atomically records a stack's Kafka cluster ID.
func (p Project) KeepClusterID(stack, id string) error {
	file := p.clusterIDFile(stack)
	err := os.MkdirAll(filepath.Dir(file), 0o700)
	if err == nil {
		err = renameio.WriteFile(file, []byte(id+"\n"), 0o600, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(file)))
	}
	if err != nil {
		return fmt.Errorf("save the cluster id: %w", err)
	}
	return nil
}

// Resources returns the number of resources in a stack's state, or 0 if there is no state. An unreadable state
// is an error, because it may contain resources.
func (p Project) Resources(stack string) (int, error) {
	known, err := state.Read(p.StateFile(stack))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	return len(known.Resources), err
}

// tidyFile moves the lines that Pulumi appended above weir:cluster, so that users can append to the cluster
// section.
func (s *Stack) tidyFile() {
	if err := s.edit(stackfile.ClusterLast); err != nil {
		s.notify("cannot move the lines that Pulumi appended to the stack file above weir:cluster: " + err.Error())
	}
}

// file returns the path of the stack file with symlinks resolved.
func (s *Stack) file() string {
	file := s.Project.StackFile(s.Name)
	if target, err := filepath.EvalSymlinks(file); err == nil {
		return target
	}
	return file
}

// edit applies change to the contents of the stack file. A missing file is treated as empty.
func (s *Stack) edit(change func(text []byte) []byte) error {
	file := s.file()
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	changed := change(text)
	if bytes.Equal(changed, text) {
		return nil
	}
	return renameio.WriteFile(file, changed, 0o644, renameio.WithExistingPermissions(), renameio.WithTempDir(filepath.Dir(file)))
}
