package drive

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/drive/statestore"
)

// fileScheme is the URL scheme of directory backends.
const fileScheme = "file"

// BackendURL returns the URL of the backend that stores a stack's state. In order of precedence, this is the
// backend in Pulumi.yaml, the one in the environment, the one from `pulumi login`, or a directory in the project. A stack that already has
// state in the project directory stays there until it is moved explicitly.
func (p Project) BackendURL(stack string) string {
	if shared := p.sharedURL(stack); shared != "" && !p.hasLocalState(stack) {
		return shared
	}
	return (&url.URL{Scheme: fileScheme, Path: p.localStateDir()}).String()
}

// sharedURL returns the URL of the backend outside the project, or "" if none is configured. The environment is
// ignored for stacks with containers, which exist only on this host.
func (p Project) sharedURL(stack string) string {
	if url := p.backend(); url != "" {
		return url
	}
	if p.Environment.Backend == "" {
		return p.loginURL(stack)
	}
	text, _ := p.ReadStackFile(stack) // a stack without a file has no state to store yet
	if hasContainers.Match(text) {
		return ""
	}
	return p.Environment.Backend
}

// hasContainers matches a stack file that declares containers.
var hasContainers = regexp.MustCompile(`\bcontainer: *true\b`)

// pinBackend writes a new stack's backend into Pulumi.yaml if it was only set in the environment. Otherwise,
// users without that variable would not find the state.
func (s *Stack) pinBackend() error {
	p := s.Project
	if p.backend() != "" || p.BackendURL(s.Name) != p.Environment.Backend {
		return nil
	}
	if at, err := url.Parse(p.Environment.Backend); err != nil || at.User != nil {
		return nil // never write credentials to a shared file
	}
	s.notify(fmt.Sprintf("using state backend %s from PULUMI_BACKEND_URL; saving it in %s so that your team uses the same backend", p.Environment.Backend, projectFile))
	return p.setBackend(p.Environment.Backend)
}

// SharedBackend returns the backend URL if the stack's state may be shared with other users, or "" if it is
// stored in the project.
func (s *Stack) SharedBackend() string {
	if url := s.Project.BackendURL(s.Name); s.Project.dirAt(url) != s.Project.localStateDir() {
		return url
	}
	return ""
}

// noteBackend prints a note if the state is still in the project although another backend is configured.
func (s *Stack) noteBackend() {
	if shared := s.Project.sharedURL(s.Name); shared != "" && s.Project.BackendURL(s.Name) != shared {
		s.notify(fmt.Sprintf("the state of stack %s is still in %s instead of %s; to move it, run `ops stack state move %[3]s --stack %[1]s`",
			s.Name, filepath.Join(workDir, "state"), shared))
	}
}

// hasLocalState reports whether the stack has a state in the project with resources, outputs or pending
// operations. A run that failed before its first change leaves a state without any of these.
func (p Project) hasLocalState(stack string) bool {
	file := statestore.StateFile(p.localStateDir(), p.name(), stack)
	is, err := os.Stat(file)
	if err != nil || is.Size() > emptyState {
		return err == nil
	}
	own, err := state.Read(file)
	return err != nil || !own.Empty() // a read error is reported when the state is used
}

// emptyState is an upper bound on the size of a state without resources, in bytes.
const emptyState = 16 << 10

// backend returns the backend URL in Pulumi.yaml, or "".
func (p Project) backend() string { return p.settings().Backend.URL }

// localStateDir holds the states that are stored in the project. mirrorDir holds local copies of states in
// remote backends.
func (p Project) localStateDir() string { return filepath.Join(p.Root, workDir, "state") }
func (p Project) mirrorDir() string     { return filepath.Join(p.Root, workDir, "mirror") }

// storeAt returns the stack's state storage in the given backend.
func (p Project) storeAt(backend, stack string, notify func(string)) statestore.Store {
	s := p.locationAt(backend, stack)
	s.CLI, s.Runs, s.Notify = p.cli(backend, notify), p.Runs(stack), notify
	return statestore.At(s)
}

func (p Project) locationAt(backend, stack string) statestore.Stack {
	dir := p.dirAt(backend)
	return statestore.Stack{Name: stack, Project: p.name(), URL: backend, Dir: cmp.Or(dir, p.mirrorDir()), Remote: dir == "", Shared: dir != "" && dir != p.localStateDir()}
}

// dirAt returns the directory of a file backend, or "" for a remote backend.
func (p Project) dirAt(backend string) string {
	at, err := url.Parse(backend)
	if err != nil || at.Scheme != fileScheme {
		return ""
	}
	dir := at.Host + at.Path // handles file://~/states and file://./states
	if rest, home := strings.CutPrefix(dir, "~"); home {
		user, _ := os.UserHomeDir() // the engine reports a missing home directory
		return filepath.Join(user, rest)
	}
	if filepath.IsAbs(dir) {
		return dir
	}
	return filepath.Join(p.Root, dir)
}

// LocalFiles returns the stack's files that exist only on this host. It maps a description of each to its path.
func (p Project) LocalFiles(stack string) map[string]string {
	here := map[string]string{}
	for what, path := range map[string]string{
		"secrets passphrase":  p.PassphraseFile(),
		"run logs":            string(p.Runs(stack)),
		"container host keys": filepath.Join(p.StackDir(stack), "known_hosts"),
		"container SSH key":   filepath.Join(p.StackDir(stack), "id_ed25519"),
	} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			here[what] = path
		}
	}
	return here
}

// Variable is an environment variable.
type Variable = cli.Variable

// Shared returns the environment variables that make the pulumi CLI operate on the same stack. The caller must
// set PATH.
func (p Project) Shared(stack string) []Variable { return p.variables(p.BackendURL(stack)) }

const (
	backendVariable        = "PULUMI_BACKEND_URL"
	passphraseVariable     = "PULUMI_CONFIG_PASSPHRASE"
	passphraseFileVariable = "PULUMI_CONFIG_PASSPHRASE_FILE"
)

func (p Project) variables(backend string) []Variable {
	passphrase := Variable{Name: passphraseFileVariable, Value: p.PassphraseFile()}
	if p.Environment.override != "" {
		passphrase = Variable{Name: passphraseVariable, Value: p.Environment.override}
	}
	return []Variable{{Name: backendVariable, Value: backend}, passphrase}
}

// cli returns a Pulumi CLI for the backend. Its environment disables update checks and plugin downloads, and
// keeps it from writing to the user's home directory.
func (p Project) cli(backend string, notify func(string)) *cli.CLI {
	c := &cli.CLI{Dir: p.Root, Bin: p.BinDir(), Grace: interruptGrace, Notify: notify, Variables: p.variables(backend)}
	if strings.HasPrefix(backend, "http") {
		c = c.With(loginVariables()...)
	}
	return c.With(
		Variable{Name: "PULUMI_HOME", Value: p.home()},
		Variable{Name: "PULUMI_SKIP_UPDATE_CHECK", Value: "true"},
		Variable{Name: "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", Value: "true"},
		// The default is 500. Each run adds a megabyte of logs that are only useful to Pulumi's developers.
		Variable{Name: "PULUMI_LOG_ROTATION_MAX_TOTAL_MB", Value: "20"},
	)
}

// loginVariables returns the environment variables needed to log in to Pulumi Cloud.
func loginVariables() (all []Variable) {
	if token := os.Getenv("PULUMI_ACCESS_TOKEN"); token != "" {
		all = append(all, Variable{Name: "PULUMI_ACCESS_TOKEN", Value: token})
	}
	home, _ := os.UserHomeDir() // without a home directory, the access token is required
	return append(all, Variable{Name: "PULUMI_CREDENTIALS_PATH", Value: cmp.Or(os.Getenv("PULUMI_CREDENTIALS_PATH"), os.Getenv("PULUMI_HOME"), filepath.Join(home, ".pulumi"))})
}
