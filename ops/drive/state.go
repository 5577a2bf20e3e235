package drive

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/renameio/v2"

	"weir/infra/stack"
	"weir/ops/drive/state"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/runlog"
)

// clusterOutput is the program's output that describes the cluster.
const clusterOutput = "cluster"

// ErrUnfinished says that no run of the stack came to its end.
var ErrUnfinished = errors.New("was not brought up completely")

// Cluster returns the cluster as it was last brought up, with the secrets that
// it takes to log in. It is ErrNoStack where there is none, and ErrUnfinished where
// it is not known yet.
func (s *Stack) Cluster(ctx context.Context) (inventory.Cluster, error) {
	if !s.Exists() {
		return inventory.Cluster{}, s.noStackError()
	}
	saved, err := s.saved()
	if err != nil {
		return inventory.Cluster{}, fmt.Errorf("%w; %s", err, s.RestoreHint())
	}
	c, err := s.described(ctx, saved)
	containers := saved.Machines("Machine")        // the containers
	login := remote.NewLogins(s.Options.Pinned).Of // another person may have run the last up
	if len(s.Options.Pinned) == 0 {                // the stack file cannot be read
		login = defaultLogin
	}
	for i := range c.Machines {
		m := &c.Machines[i]
		m.Host.Container = m.Host.Container || containers[m.Name] // earlier versions did not write it down
		m.Host = login(m.Host)
	}
	return c, err
}

// usualLogin has this account log in by the first of ssh's usual keys, and by the host keys that it knows, where it cannot
// read the key that the last up used.
func defaultLogin(h remote.Host) remote.Host {
	if h.CanReadKey() {
		return h
	}
	var own remote.Host
	home, _ := os.UserHomeDir() // without one, there are none
	for _, name := range slices.Backward(stack.UsualKeys) {
		if key := filepath.Join(home, ".ssh", name); stack.Readable(key) {
			own.User, own.PrivateKeyFile = h.User, key
		}
	}
	if known := filepath.Join(home, ".ssh", "known_hosts"); h.KnownHosts != "" && !stack.Readable(h.KnownHosts) && stack.Readable(known) {
		own.KnownHosts = known
	}
	return h.WithLogin(own)
}

// none says that the stack was never brought up, and what to do.
func (s *Stack) noStackError() error {
	if err := cmp.Or(s.checkNotMoved(), s.checkNotCompressed(), s.elsewhere()); err != nil {
		return err
	}
	others, declared := s.Project.Declared(s.Name)
	what := "; bring it up: bin/ops up --stack " + s.Name
	if !declared {
		what = cmp.Or(others, "; write its stack file first: bin/ops init "+s.Name)
	}
	return fmt.Errorf("stack %s: %w%s", s.Name, ErrNoStack, what)
}

// described returns the cluster as the program's output has it.
func (s *Stack) described(ctx context.Context, saved state.State) (c inventory.Cluster, err error) {
	// Where nothing in it is secret, it is read from the state: to open secrets takes half a second.
	var plain string
	if value := saved.Output(clusterOutput); json.Unmarshal(value, &plain) == nil { // a secret is an object
		return c, decodeCluster(value, &c)
	}
	outputs, err := s.outputs(ctx)
	if err != nil {
		return c, err
	}
	value, ok := outputs[clusterOutput]
	if !ok {
		return c, fmt.Errorf("stack %s %w; run: bin/ops up --stack %s", s.Name, ErrUnfinished, s.Name)
	}
	return c, decodeCluster(value, &c)
}

// outputs returns the program's outputs, secrets in plain text.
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

// Logins returns how the users of the stack log in, by name. It holds their passwords.
func (s *Stack) Logins(ctx context.Context) (logins map[string]stack.Login, err error) {
	if !s.Exists() {
		return nil, s.noStackError()
	}
	outputs, err := s.outputs(ctx)
	if err != nil || outputs[stack.UsersOutput] == nil {
		return nil, err
	}
	return logins, decode(stack.UsersOutput, outputs[stack.UsersOutput], &logins)
}

// Hosts returns the machines that an up has begun to set up, whether or not it came to its end.
func (s *Stack) Hosts() map[string]bool { return s.State().Machines("Host") }

// decodeCluster takes an object, or a text that holds one.
func decodeCluster(value json.RawMessage, c *inventory.Cluster) error {
	defer c.Complete() // a program of somebody's own may leave defaults out
	return decode(clusterOutput, value, c)
}

// decode reads an output of the program: JSON, or a text that holds it.
func decode(output string, value json.RawMessage, into any) error {
	var text string
	if json.Unmarshal(value, &text) == nil {
		value = json.RawMessage(text)
	}
	if err := json.Unmarshal(value, into); err != nil {
		return fmt.Errorf("read the stack's output %q: %w", output, err)
	}
	return nil
}

// Forget removes everything that is kept of a stack here: state, history,
// backups, locks, keys; not its config, not the logs of its runs, which tell who removed
// it, and not the authority that clients of its data trust. It needs no sound state.
func (s *Stack) Forget() error {
	if err := s.Place.Remove(context.Background()); err != nil {
		return err
	}
	return s.Project.ClearStackDir(s.Name)
}

// AuthorityFile has the authority of a cluster's brokers, where they have TLS: the provider
// writes it, and removes it with the cluster's data.
func (p Project) AuthorityFile(cluster string) string {
	return filepath.Join(p.StackDir(cluster), "authority.pem")
}

// ClearStackDir empties a stack's directory but for the logs of its runs and the authority of its
// brokers, and removes it where there are none.
func (p Project) ClearStackDir(stack string) error {
	dir := p.StackDir(stack)
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	errs := []error{err}
	for _, f := range files {
		if path := filepath.Join(dir, f.Name()); path != string(p.Runs(stack)) && path != p.AuthorityFile(stack) {
			errs = append(errs, os.RemoveAll(path))
		}
	}
	os.Remove(dir) // where it is empty
	return errors.Join(errs...)
}

// Runs returns the directory with the logs of a stack's runs.
func (p Project) Runs(stack string) runlog.Dir { return runlog.In(p.Root, stack) }

// Tidy removes what is kept for all stacks, where none is left that needs it: no state, also of a project
// that had another name, and none that was moved. The passphrase stays while any stack's config may hold a secret.
func (p Project) Tidy() error {
	states, err := filepath.Glob(filepath.Join(p.localStateDir(), ".pulumi", "stacks", "*", "*"))
	if err != nil || len(states) > 0 {
		return err
	}
	errs := []error{os.RemoveAll(p.localStateDir()), os.RemoveAll(p.home())}
	configs, _ := filepath.Glob(p.StackFile("*")) // the pattern is sound
	for _, file := range configs {
		if text, err := os.ReadFile(file); err != nil || bytes.Contains(text, []byte("encryptionsalt:")) {
			return errors.Join(errs...)
		}
	}
	errs = append(errs, os.RemoveAll(p.PassphraseFile()))
	if left, err := os.ReadDir(filepath.Join(p.Root, workDir)); err == nil && len(left) == 1 {
		errs = append(errs, os.RemoveAll(p.ignoreFile()))
	}
	os.Remove(filepath.Join(p.Root, workDir)) // where it is empty
	return errors.Join(errs...)
}

// Damaged returns an error if there is a state that cannot be read.
func (s *Stack) Damaged() error {
	_, err := s.saved()
	return err
}

// saved returns what the stack's state holds; nothing where there is none.
func (s *Stack) saved() (state.State, error) {
	saved, err := state.Read(s.Place.StateFile())
	if errors.Is(err, fs.ErrNotExist) {
		return saved, nil
	}
	if err != nil {
		return saved, fmt.Errorf("the state of stack %s cannot be read: %w", s.Name, err)
	}
	return saved, nil
}

// PutBack says how to replace a damaged state.
func (s *Stack) RestoreHint() string {
	file := s.Place.StateFile()
	restore := "restore " + remote.Quote(file) + " from a backup"
	if _, err := os.Stat(file + ".bak"); err == nil {
		restore = fmt.Sprintf("put back the state from before its last change: cp %s %s", remote.Quote(file+".bak"), remote.Quote(file))
	}
	return restore + "; or discard the state, which touches no machine, and let ops up rebuild it: bin/ops down --forget --stack " + s.Name
}

// LastFile returns the stack file as the last run had it, without comments; nil where no run has changed anything. It is
// for one that was lost.
func (s *Stack) LastFile(ctx context.Context) ([]byte, error) {
	if len(s.State().Resources) == 0 {
		return nil, nil
	}
	if s.Place.OnlyCLI() {
		return nil, fmt.Errorf("the state at %s has the last config of stack %s; have Pulumi write the file: eval \"$(bin/ops env --stack %[2]s)\"; pulumi config refresh --stack %[2]s",
			s.Project.BackendURL(s.Name), s.Name)
	}
	last, err := s.Place.History(ctx, 1)
	if err != nil || len(last) == 0 || last[0].Config == nil {
		return nil, err
	}
	return stack.FileOf(last[0].Config, s.stateSalt())
}

// clusterIDFile holds the Kafka cluster's id as it was first seen, or as it was
// when the stack was last brought up. It goes with the stack.
func (p Project) clusterIDFile(stack string) string {
	return filepath.Join(p.StackDir(stack), "cluster-id")
}

// ClusterID returns the stored id of a stack's Kafka cluster, or "" if there is none.
func (p Project) ClusterID(stack string) string {
	text, err := os.ReadFile(p.clusterIDFile(stack))
	if err != nil { // it is seen anew then
		return ""
	}
	return strings.TrimSpace(string(text))
}

// KeepClusterID keeps a stack's cluster id. A kill leaves the old one or the new.
func (p Project) KeepClusterID(stack, id string) error {
	file := p.clusterIDFile(stack)
	err := os.MkdirAll(filepath.Dir(file), 0o700)
	if err == nil {
		err = renameio.WriteFile(file, []byte(id+"\n"), 0o600, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(file)))
	}
	if err != nil {
		return fmt.Errorf("keep the cluster's id: %w", err)
	}
	return nil
}

// Resources counts what the state of a stack holds; none where there is no state. One
// that cannot be read is an error: it may hold some.
func (p Project) Resources(stack string) (int, error) {
	known, err := state.Read(p.StateFile(stack))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	return len(known.Resources), err
}

// tidyFile has the stack file end with the cluster, where people add to it, and not with what Pulumi
// has added.
func (s *Stack) tidyFile() {
	if err := s.edit(stack.ClusterLast); err != nil {
		s.notify("what Pulumi added stays at the end of the stack file: " + err.Error())
	}
}

// file returns the path of the stack file, which may be a link to it.
func (s *Stack) file() string {
	file := s.Project.StackFile(s.Name)
	if target, err := filepath.EvalSymlinks(file); err == nil {
		return target
	}
	return file
}

// edit changes the text of the stack file, which begins without any where there is no file.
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
