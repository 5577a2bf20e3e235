// Package drive runs a stack through Pulumi's engine, on the project file, program and state that the `pulumi` CLI
// uses. Engine and provider run in this process; the CLI is needed only for states and secrets that it alone opens.
//
// State, passphrase and the keys of local machines are kept in .weir below the
// project. A run that was killed leaves nothing that stops the next one: locks
// of dead processes are cleared and half-done creations are done again.
package drive

import (
	"cmp"
	"crypto/rand"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"weir/ops/drive/newfile"
	"weir/ops/drive/place"
	"weir/ops/drive/state"
	"weir/provision/problem"
	"weir/provision/programs"
)

// Names in the project's directory.
const (
	projectFile = "Pulumi.yaml"
	workDir     = ".weir"
)

// namespace is that of our keys in stack files, whatever the project is called.
const namespace = "weir"

// Project is the directory that holds Pulumi.yaml.
type Project struct {
	// Root is absolute.
	Root string
	// Environment holds Pulumi's variables, which users and pipelines set for all projects. It counts where this project
	// has no setting of its own.
	Environment Environment
}

// Environment has the values of PULUMI_BACKEND_URL, and of PULUMI_CONFIG_PASSPHRASE or the file that
// PULUMI_CONFIG_PASSPHRASE_FILE names.
type Environment struct {
	Backend, Passphrase string
	// unread says why the file could not be read.
	readErr error
}

// environment reads the variables. Those that `ops env` printed for another project are ignored.
func environment() (e Environment) {
	ours := func(path string) bool { return filepath.Base(filepath.Dir(path)) == workDir }
	if url := os.Getenv("PULUMI_BACKEND_URL"); !ours(url) {
		e.Backend = url
	}
	e.Passphrase = os.Getenv("PULUMI_CONFIG_PASSPHRASE")
	if file := os.Getenv("PULUMI_CONFIG_PASSPHRASE_FILE"); e.Passphrase == "" && !ours(file) {
		text, err := os.ReadFile(file)
		e.Passphrase = strings.TrimSpace(string(text))
		if err != nil && file != "" {
			e.readErr = fmt.Errorf("PULUMI_CONFIG_PASSPHRASE_FILE: %w", err)
		}
	}
	return e
}

// Find returns the project that dir is in, looking upwards for Pulumi.yaml.
func Find(dir string) (Project, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Project{}, err
	}
	for at := dir; ; at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, projectFile)); err == nil {
			return Project{Root: at, Environment: environment()}, nil
		}
		if at == filepath.Dir(at) {
			return Project{}, fmt.Errorf("no %s in %s or above it; change to the project's directory, set WEIR_ROOT to it, or begin a project here: ops init", projectFile, dir)
		}
	}
}

// StackFile returns the stack's config, Pulumi.<stack>.yaml.
func (p Project) StackFile(stack string) string {
	return filepath.Join(p.Root, "Pulumi."+stack+".yaml")
}

// Declared reports whether a stack has a file. If not, its name may be misspelt: others then
// continues a message with "; perhaps a is meant", "; the stacks here are a, b", or nothing.
func (p Project) Declared(stack string) (others string, declared bool) {
	if _, err := os.Stat(p.StackFile(stack)); err == nil {
		return "", true
	}
	names := p.Stacks()
	if len(names) == 0 {
		return "", false
	}
	if near := problem.Nearest(stack, names); near != "" {
		return "; perhaps " + near + " is meant", false
	}
	return "; the stacks here are " + strings.Join(names, ", "), false
}

// WriteFile returns the command that writes the stack's missing file.
func (p Project) WriteFile(stack string) string {
	if known, _ := p.Resources(stack); known > 0 { // one that cannot be read is told by the command
		return "its state is here: write the file again as the last run had it: bin/ops recover --stack " + stack
	}
	return "write one: bin/ops init " + stack
}

// Stacks returns the names of the stacks that have a file.
func (p Project) Stacks() (names []string) {
	files, _ := filepath.Glob(p.StackFile("*")) // the pattern is sound but for a strange root
	for _, file := range files {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "Pulumi."), ".yaml"))
	}
	return names
}

// Only returns the stack of the project's only stack file; "" where there are several, or where another
// stack has a state.
func (p Project) Only() string {
	if names := p.Known(); len(names) == 1 && CheckName(names[0]) == nil {
		return names[0]
	}
	return ""
}

// Known returns the names of the stacks that have a file or a state, sorted.
func (p Project) Known() []string {
	names := p.Stacks()
	names = append(names, place.Names(p.localStateDir(), p.name())...)
	slices.Sort(names)
	return slices.Compact(names)
}

// StackDir holds what weir keeps for a stack besides Pulumi's state: the keys
// of machines that it made.
func (p Project) StackDir(stack string) string { return filepath.Join(p.Root, workDir, stack) }

// BinDir holds the provider, and Pulumi's CLI where none was installed.
func (p Project) BinDir() string { return programs.Dir(p.Root) }

// PassphraseFile holds the passphrase of the stacks' secrets.
func (p Project) PassphraseFile() string { return filepath.Join(p.Root, workDir, "passphrase") }

// home keeps what Pulumi writes for itself (logs, the selected stack) apart
// from the user's own.
func (p Project) home() string { return filepath.Join(p.Root, workDir, "pulumi") }

// StateFile returns the file with a stack's state, or with a copy of it: see [Project.BackendURL].
func (p Project) StateFile(stack string) string {
	return p.placeAt(p.BackendURL(stack), stack, nil).StateFile()
}

// State returns what the stack's state holds. What is wrong with one that cannot be read is the engine's to report.
func (p Project) State(stack string) state.State {
	known, _ := state.Read(p.StateFile(stack))
	return known
}

// stackName matches names that both Pulumi and file systems accept.
var stackName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,99}$`)

// CheckName refuses texts that cannot be a stack's name.
func CheckName(stack string) error {
	if !stackName.MatchString(stack) {
		return fmt.Errorf("%q is not a stack's name; write up to 100 letters, digits, and . _ -", stack)
	}
	return nil
}

// Prepare makes the directories and the passphrase that a first run needs.
func (p Project) Prepare() error {
	for _, dir := range []string{p.localStateDir(), p.home()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("make a place for the state: %w", err)
		}
	}
	if err := newfile.Write(p.ignoreFile(), []byte("*\n"), 0o644); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("keep the state and its passphrase out of version control: %w", err)
	}
	if err := newfile.Write(filepath.Join(p.home(), "logs"), []byte(noLogs), 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("keep Pulumi from logging: %w", err)
	}
	return p.ensurePassphrase()
}

// ignoreFile keeps all that is in .weir out of Git, the passphrase above all.
func (p Project) ignoreFile() string { return filepath.Join(p.Root, workDir, ".gitignore") }

// noLogs stands where Pulumi would make a directory for its logs. It has no setting to go without
// them, and does where it cannot make it.
const noLogs = `Pulumi keeps logs of itself, for those who search for a fault in it, in a directory of this name.
They take a tenth of each run's time. To have them, replace this file with a directory.
`

// ensurePassphrase makes a passphrase once: that of the user's environment, or a random one. Losing it means losing
// the secrets, so that one which exists is never written again.
func (p Project) ensurePassphrase() error {
	text := p.Environment.Passphrase
	if _, err := os.Lstat(p.PassphraseFile()); text == "" && err != nil && p.Environment.readErr != nil {
		return p.Environment.readErr
	}
	if text == "" {
		random := make([]byte, 32)
		rand.Read(random) // never fails
		text = base64.RawURLEncoding.EncodeToString(random)
	}
	if err := newfile.Write(p.PassphraseFile(), []byte(text+"\n"), 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("make the passphrase file: %w", err)
	}
	return nil
}

// Selected returns the stack that `pulumi stack select` chose for this project's state,
// or "". home is Pulumi's directory; "" is the user's own.
//
// It is read from the file that the CLI keeps it in (pkg/v3/workspace): asking the
// CLI takes half a second.
func (p Project) Selected(home string) string {
	if home == "" {
		user, err := os.UserHomeDir()
		if err != nil {
			return ""
		}
		home = filepath.Join(user, ".pulumi")
	}
	of := sha1.Sum([]byte(filepath.Join(p.Root, projectFile)))
	text, err := os.ReadFile(filepath.Join(home, "workspaces", fmt.Sprintf("%s-%x-workspace.json", p.name(), of)))
	if err != nil {
		return ""
	}
	var settings struct {
		Stacks map[string]string // by the URL of their state
		Stack  string            // what CLIs wrote before they told states apart
	}
	if json.Unmarshal(text, &settings) != nil {
		return ""
	}
	full, ok := settings.Stacks[p.BackendURL("")]
	if !ok {
		full, ok = settings.Stacks[(&url.URL{Scheme: fileScheme, Path: p.localStateDir()}).String()]
	}
	if !ok {
		full = settings.Stack
	}
	// The stacks of a state in files are all of one organization.
	name, ours := strings.CutPrefix(full, "organization/"+p.name()+"/")
	if !ours || CheckName(name) != nil {
		return ""
	}
	return name
}

// projectText is the Pulumi.yaml of a new project. Its program is installed with ops: the
// pulumi CLI finds it and the provider on the PATH that ops env prints.
const projectText = `# Each Pulumi.STACK.yaml beside this file declares a cluster. Keep them all under version control.
name: %s
description: Kafka clusters on machines of our own, over SSH
runtime:
  name: go
  options:
    binary: ` + StackProgram + `
options:
  # Every preview and up looks at the machines first: drift is seen and healed.
  refresh: always
`

// StackProgram names the program that declares a stack's resources to the pulumi CLI.
const StackProgram = "weir-stack"

// ourProject matches the project file of a checkout, and of a directory that Create made one.
var ourProject = regexp.MustCompile(`(?m)^(name:\s*weir\s*$|\s+binary:\s*` + StackProgram + `\b)`)

// Place returns the project that dir is in, as Find does. Where it is in none, or in somebody else's,
// that is dir itself, which Create makes one.
func FindOrNew(dir string) (Project, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Project{}, err
	}
	p, err := Find(dir)
	if err != nil {
		return Project{Root: dir, Environment: environment()}, nil
	}
	text, err := os.ReadFile(p.file())
	switch {
	case err != nil:
		return p, err
	case ourProject.Match(text):
		return p, nil
	case p.Root == dir:
		return p, fmt.Errorf("%s is the file of another Pulumi project: give the cluster a directory of its own", p.file())
	}
	return Project{Root: dir, Environment: environment()}, nil
}

// Create writes the project's file where there is none, and says so in made.
func (p Project) Create() (created bool, err error) {
	err = newfile.Write(p.file(), fmt.Appendf(nil, projectText, newName(p.Root)), 0o644)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	return err == nil, err
}

// Checkout reports whether the project is weir's own source, whose stack of containers needs no file.
func (p Project) Checkout() bool { return p.name() == namespace }

func (p Project) file() string { return filepath.Join(p.Root, projectFile) }

// settings holds what is read of Pulumi.yaml.
type settings struct {
	Name    string
	Backend struct{ URL string }
	Runtime yaml.Node
}

func (p Project) settings() (s settings) {
	text, _ := os.ReadFile(p.file())
	_ = yaml.Unmarshal(text, &s) // the engine says what is wrong with the file
	return s
}

// name returns the project's name: the backend keeps stacks in a directory of that name.
func (p Project) name() string { return cmp.Or(p.settings().Name, namespace) }

var invalidNameChars = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// newName returns the name of the directory, with a suffix that distinguishes it from
// directories of the same name elsewhere: both may keep their state in one place.
func newName(dir string) string {
	base := strings.Trim(invalidNameChars.ReplaceAllString(filepath.Base(dir), "-"), "-.")
	if len(base) > 40 {
		base = base[:40]
	}
	return strings.ToLower(strings.TrimPrefix(base+"-"+rand.Text()[:6], "-"))
}
