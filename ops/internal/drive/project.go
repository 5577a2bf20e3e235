// Package drive runs Pulumi operations on a stack, using the same project file, program and state as the pulumi
// CLI. The engine and the provider run in this process. The CLI is only needed for remote backends and external
// secrets providers.
//
// The state, the passphrase and the keys of local machines are stored in the project's .weir directory. A
// killed run never blocks the next one: locks held by dead processes are cleared, and interrupted creations are
// retried.
package drive

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive/newfile"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/drive/statestore"
	"weir/provision/message/hint"
	"weir/provision/problem"
	"weir/provision/workstation/programs"
)

// File names in the project directory.
const (
	projectFile = "Pulumi.yaml"
	workDir     = ".weir"
)

// namespace is the prefix of weir's keys in stack files, regardless of the project's name.
const namespace = "weir"

// Project is a directory that contains Pulumi.yaml.
type Project struct {
	// Root is the absolute path of the directory.
	Root string
	// Environment holds the Pulumi environment variables, which users and CI pipelines often set globally. They
	// only apply if the project does not configure the same setting.
	Environment Environment
	// Cluster is the name of the selected cluster in a stack that has several, or "". See [state.State.Component].
	Cluster string
	// Substitute, if set, replaces the file of one stack.
	Substitute Substitute
	// Notify, if set, receives a message when a passphrase from the environment is saved.
	Notify func(string)
}

// Substitute is a file outside the project that is read instead of a stack's file.
type Substitute struct{ Stack, File string }

// Environment holds the backend from PULUMI_BACKEND_URL, and the passphrase from PULUMI_CONFIG_PASSPHRASE or
// PULUMI_CONFIG_PASSPHRASE_FILE.
type Environment struct {
	Backend                    string
	passphrase, passphraseFile string
	// home is PULUMI_HOME, and login is the backend of `pulumi login` unless PULUMI_BACKEND_URL overrides it.
	home, login string
	// override is the passphrase that the Pulumi CLI gets instead of the project's file, or "".
	override string
}

// Passphrase returns the passphrase, or "". The file is read only here, so that commands that need no secret read none.
func (e Environment) Passphrase() (string, error) {
	if e.passphrase != "" || e.passphraseFile == "" {
		return e.passphrase, nil
	}
	text, err := os.ReadFile(e.passphraseFile)
	if err != nil {
		return "", fmt.Errorf("PULUMI_CONFIG_PASSPHRASE_FILE: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// environment reads the Pulumi environment variables, ignoring values that `ops stack env` printed for another
// project.
func environment() (e Environment) {
	ours := func(path string) bool { return filepath.Base(filepath.Dir(path)) == workDir }
	if url := os.Getenv("PULUMI_BACKEND_URL"); !ours(url) {
		e.Backend = url
	}
	e.home = os.Getenv("PULUMI_HOME")
	if os.Getenv("PULUMI_BACKEND_URL") == "" {
		e.login = currentLogin(e.home)
	}
	e.passphrase = os.Getenv("PULUMI_CONFIG_PASSPHRASE")
	if file := os.Getenv("PULUMI_CONFIG_PASSPHRASE_FILE"); !ours(file) {
		e.passphraseFile = file
	}
	return e
}

// Find returns the project that contains dir, searching upward for Pulumi.yaml.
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
			return Project{}, fmt.Errorf("no %s found in %s or any parent directory; change to the project directory, set WEIR_ROOT, or create a project with `ops init`", projectFile, dir)
		}
	}
}

// StackFile returns the path of the stack's config, Pulumi.<stack>.yaml.
func (p Project) StackFile(stack string) string {
	if p.Substitute.File != "" && p.Substitute.Stack == stack {
		return p.Substitute.File
	}
	return filepath.Join(p.Root, "Pulumi."+stack+".yaml")
}

// ReadStackFile returns the content of [Project.StackFile]. The error is a *problem.Error if the file is too large.
func (p Project) ReadStackFile(name string) ([]byte, error) { return stackfile.Read(p.StackFile(name)) }

// Declared reports whether a stack has a file. If it does not, the name may be misspelled, and others is a
// message suffix such as "; perhaps a is meant" or "; the stacks here are a, b". It is empty if there are no
// stacks.
func (p Project) Declared(stack string) (others string, declared bool) {
	if _, err := os.Stat(p.StackFile(stack)); err == nil {
		return "", true
	}
	names := p.Stacks()
	if len(names) == 0 {
		return "", false
	}
	if near := problem.Nearest(stack, names); near != "" {
		return "; did you mean " + near + "?", false
	}
	return "; available stacks: " + strings.Join(names, ", "), false
}

// WriteFile returns a hint with the command that creates the stack's missing file.
func (p Project) WriteFile(stack string) string {
	if known, _ := p.Resources(stack); known > 0 { // the suggested command reports an unreadable state
		return "restore the stack file from the existing state with `ops stack recover --stack " + stack + "`"
	}
	return "create the stack file with `ops init " + stack + "`"
}

// Stacks returns the names of the stacks that have a file.
func (p Project) Stacks() (names []string) {
	files, _ := filepath.Glob(p.StackFile("*")) // fails only if Root contains glob metacharacters
	for _, file := range files {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "Pulumi."), ".yaml"))
	}
	return names
}

// OnlyStack returns the name of the project's only stack. It returns "" unless exactly one stack has a file or a
// state.
func (p Project) OnlyStack() string {
	if names := p.Known(); len(names) == 1 && CheckName(names[0]) == nil {
		return names[0]
	}
	return ""
}

// Known returns the sorted names of the stacks that have a file or a state.
func (p Project) Known() []string {
	names := p.Stacks()
	names = append(names, statestore.Names(p.localStateDir(), p.name())...)
	slices.Sort(names)
	return slices.Compact(names)
}

// StackDir returns the directory for a stack's files other than the Pulumi state, such as the keys of its
// containers.
func (p Project) StackDir(stack string) string { return filepath.Join(p.Root, workDir, stack) }

// BinDir returns the directory that contains the provider, and the Pulumi CLI if it is not installed elsewhere.
func (p Project) BinDir() string { return programs.Dir(p.Root) }

// PassphraseFile returns the path of the passphrase that encrypts the stacks' secrets.
func (p Project) PassphraseFile() string { return filepath.Join(p.Root, workDir, "passphrase") }

// home returns the project's private PULUMI_HOME, which keeps Pulumi's logs and stack selection separate from
// the user's.
func (p Project) home() string { return filepath.Join(p.Root, workDir, "pulumi") }

// StateFile returns the path of a stack's state, or of its local copy. See [Project.BackendURL].
func (p Project) StateFile(stack string) string {
	return p.locationAt(p.BackendURL(stack), stack).StateFile()
}

// State returns the selected cluster's part of a stack's state. Read errors are ignored, because the engine reports
// them.
func (p Project) State(stack string) state.State {
	known, _ := state.Read(p.StateFile(stack))
	component, _ := known.Component(p.Cluster) // Stack.Cluster reports an invalid selection
	return known.Of(component)
}

// stackName matches names that are valid both in Pulumi and as file names.
var stackName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,99}$`)

// CheckName returns an error if stack is not a valid stack name.
func CheckName(stack string) error {
	if !stackName.MatchString(stack) {
		return fmt.Errorf("invalid stack name %q: must start with a letter or digit and have at most 100 letters, digits, '.', '_' or '-'", stack)
	}
	return nil
}

// Prepare creates the directories and the passphrase that the first run needs.
func (p Project) Prepare() error {
	if err := p.prepareDirs(); err != nil {
		return err
	}
	return p.ensurePassphrase()
}

func (p Project) prepareDirs() error {
	for _, dir := range []string{p.localStateDir(), p.home()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create the state directory: %w", err)
		}
	}
	if err := newfile.Write(p.ignoreFile(), []byte("*\n"), 0o644); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("create .weir/.gitignore: %w", err)
	}
	if err := newfile.Write(filepath.Join(p.home(), "logs"), []byte(noLogs), 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("disable Pulumi's debug logs: %w", err)
	}
	return nil
}

// ignoreFile returns the path of the .gitignore that keeps .weir, especially the passphrase, out of Git.
func (p Project) ignoreFile() string { return filepath.Join(p.Root, workDir, ".gitignore") }

// noLogs is the content of a file that takes the name of Pulumi's log directory. Pulumi has no setting to
// disable its logs, but skips them if it cannot create the directory.
const noLogs = `This file prevents Pulumi from writing debug logs, which add about 10% to the duration of a run.
To enable the logs, replace this file with a directory of the same name.
`

// ensurePassphrase creates the passphrase file if it is missing, using the passphrase from the environment or a
// random one. It never overwrites an existing file, because the secrets would be lost.
func (p Project) ensurePassphrase() error {
	text, readErr := p.Environment.Passphrase()
	if _, err := os.Lstat(p.PassphraseFile()); err != nil && readErr != nil {
		return readErr
	}
	fromEnvironment := text != ""
	if !fromEnvironment {
		random := make([]byte, 32)
		rand.Read(random) // never fails
		text = base64.RawURLEncoding.EncodeToString(random)
	}
	err := newfile.Write(p.PassphraseFile(), []byte(text+"\n"), 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("create the passphrase file: %w", err)
	}
	if fromEnvironment && p.Notify != nil {
		p.Notify("saved the passphrase from the environment in " + p.PassphraseFile())
	}
	return nil
}

// projectText is the Pulumi.yaml of a new project. Its program is installed with ops; the pulumi CLI finds both
// the program and the provider on the PATH that ops stack env prints.
const projectText = `# Each Pulumi.STACK.yaml in this directory declares a cluster. Keep all of them under version control.
name: %s
description: Self-hosted Kafka clusters, managed over SSH
runtime:
  name: go
  options:
    binary: ` + StackProgram + `
options:
  # Inspect the machines before every preview and update, so that drift is detected and corrected.
  refresh: always
`

// StackProgram is the name of the Pulumi program that the pulumi CLI runs to declare a stack's resources.
const StackProgram = "weir-stack"

// ourProject matches the Pulumi.yaml of a weir checkout, or one written by Create.
var ourProject = regexp.MustCompile(`(?m)^(name:\s*weir\s*$|\s+binary:\s*` + StackProgram + `\b)`)

// FindOrNew is like Find, but if dir is not inside a weir project, it returns a new project rooted at dir. Call
// Create to write its project file.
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
		return p, hint.Wrap(fmt.Errorf("%s belongs to another Pulumi project", p.file()), "use a separate directory for the cluster")
	}
	return Project{Root: dir, Environment: environment()}, nil
}

// Create writes Pulumi.yaml if it does not exist, and reports whether it did.
func (p Project) Create() (created bool, err error) {
	err = newfile.Write(p.file(), fmt.Appendf(nil, projectText, newName(p.Root)), 0o644)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	return err == nil, err
}

// Checkout reports whether the project is weir's source tree, in which the local container stack needs no stack
// file.
func (p Project) Checkout() bool { return p.name() == namespace }

func (p Project) file() string { return filepath.Join(p.Root, projectFile) }

// settings holds the parts of Pulumi.yaml that this package reads.
type settings struct {
	Name    string
	Backend struct{ URL string }
	Runtime yaml.Node
}

func (p Project) settings() (s settings) {
	text, _ := os.ReadFile(p.file())
	_ = yaml.Unmarshal(text, &s) // the engine reports an invalid project file
	return s
}

// name returns the project's name, which is also the name of its directory in the backend.
func (p Project) name() string { return cmp.Or(p.settings().Name, namespace) }

var invalidNameChars = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// newName derives a project name from the directory name. It adds a random suffix, because projects in
// directories with the same name may share a backend.
func newName(dir string) string {
	base := strings.Trim(invalidNameChars.ReplaceAllString(filepath.Base(dir), "-"), "-.")
	if len(base) > 40 {
		base = base[:40]
	}
	return strings.ToLower(strings.TrimPrefix(base+"-"+rand.Text()[:6], "-"))
}
