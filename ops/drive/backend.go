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

	"weir/ops/drive/cli"
	"weir/ops/drive/place"
	"weir/ops/drive/state"
)

// fileScheme is that of backends that are directories.
const fileScheme = "file"

// BackendURL returns the URL of the place in which Pulumi keeps a stack's state: that of `backend` in
// Pulumi.yaml, that of the user's environment, or a directory of the project where there is neither. A stack whose
// state is in that directory stays there until it is moved.
func (p Project) BackendURL(stack string) string {
	if shared := p.sharedURL(stack); shared != "" && !p.hasLocalState(stack) {
		return shared
	}
	return (&url.URL{Scheme: fileScheme, Path: p.localStateDir()}).String()
}

// sharedURL returns the URL of the place for states outside the project, or nothing. The user's environment does not count
// for containers, which are of this computer alone.
func (p Project) sharedURL(stack string) string {
	if url := p.backend(); url != "" || p.Environment.Backend == "" {
		return url
	}
	text, _ := os.ReadFile(p.StackFile(stack)) // without it, there is nothing to keep yet
	if hasContainers.Match(text) {
		return ""
	}
	return p.Environment.Backend
}

// hasContainers matches a stack file with containers.
var hasContainers = regexp.MustCompile(`\bcontainer: *true\b`)

// keepPlace writes the place of a new stack's state into Pulumi.yaml, where only the user's environment named it: whoever
// lacks the variable would not find the state.
func (s *Stack) pinBackend() error {
	p := s.Project
	if p.backend() != "" || p.BackendURL(s.Name) != p.Environment.Backend {
		return nil
	}
	if at, err := url.Parse(p.Environment.Backend); err != nil || at.User != nil {
		return nil // a login is no matter of a file that is shared
	}
	s.notify(fmt.Sprintf("the state is kept at %s, as PULUMI_BACKEND_URL says; it is written into %s for your colleagues", p.Environment.Backend, projectFile))
	return p.setBackend(p.Environment.Backend)
}

// Colleagues returns the URL of the stack's state where others may use it; "" if it is in the project.
func (s *Stack) SharedBackend() string {
	if url := s.Project.BackendURL(s.Name); s.Project.dirAt(url) != s.Project.localStateDir() {
		return url
	}
	return ""
}

// sayPlace says where the state is kept, if another place is named for it.
func (s *Stack) noteBackend() {
	if shared := s.Project.sharedURL(s.Name); shared != "" && s.Project.BackendURL(s.Name) != shared {
		s.notify(fmt.Sprintf("the state of stack %s is in %s, and not at %s; to move it there: bin/ops state move %[3]s --stack %[1]s",
			s.Name, filepath.Join(workDir, "state"), shared))
	}
}

// hasOwn says that a stack's state in the project has resources, outputs or changes under way: a run that failed before its
// first change leaves one without any.
func (p Project) hasLocalState(stack string) bool {
	file := place.StateFile(p.localStateDir(), p.name(), stack)
	is, err := os.Stat(file)
	if err != nil || is.Size() > emptyState {
		return err == nil
	}
	own, err := state.Read(file)
	return err != nil || !own.Empty() // whoever reads it says what is wrong with it
}

// emptyState is above the size of a state without resources, in bytes.
const emptyState = 16 << 10

// backend returns the URL in Pulumi.yaml, or nothing.
func (p Project) backend() string { return p.settings().Backend.URL }

// ownDir holds the states that are kept in the project, mirrorDir copies of those that are kept where
// only Pulumi reads them.
func (p Project) localStateDir() string { return filepath.Join(p.Root, workDir, "state") }
func (p Project) mirrorDir() string     { return filepath.Join(p.Root, workDir, "mirror") }

// at returns the place of a stack's state that a URL names.
func (p Project) placeAt(backend, stack string, notify func(string)) place.Place {
	dir := p.dirAt(backend)
	return place.At(place.Stack{
		Name: stack, Project: p.name(), URL: backend, Dir: cmp.Or(dir, p.mirrorDir()), Copied: dir == "", Shared: dir != "" && dir != p.localStateDir(),
		CLI: p.cli(backend, notify), Runs: p.Runs(stack), Say: notify,
	})
}

// dirAt returns the directory that a backend is, or nothing where only Pulumi reads it.
func (p Project) dirAt(backend string) string {
	at, err := url.Parse(backend)
	if err != nil || at.Scheme != fileScheme {
		return ""
	}
	dir := at.Host + at.Path // as in file://~/states and file://./states
	if rest, home := strings.CutPrefix(dir, "~"); home {
		user, _ := os.UserHomeDir() // the engine says that there is none
		return filepath.Join(user, rest)
	}
	if filepath.IsAbs(dir) {
		return dir
	}
	return filepath.Join(p.Root, dir)
}

// Computer lists what a stack has on this computer alone, in words, with the place of each.
func (p Project) LocalFiles(stack string) map[string]string {
	here := map[string]string{}
	for what, path := range map[string]string{
		"the passphrase of its secrets": p.PassphraseFile(),
		"the logs of its runs":          string(p.Runs(stack)),
		"the keys of its containers":    filepath.Join(p.StackDir(stack), "known_hosts"),
	} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			here[what] = path
		}
	}
	return here
}

// Variable is an environment variable.
type Variable = cli.Variable

// Shared returns the environment variables with which the pulumi CLI works on the same stack.
// PATH is left to the caller.
func (p Project) Shared(stack string) []Variable { return p.variables(p.BackendURL(stack)) }

func (p Project) variables(backend string) []Variable {
	return []Variable{
		{Name: "PULUMI_BACKEND_URL", Value: backend},
		{Name: "PULUMI_CONFIG_PASSPHRASE_FILE", Value: p.PassphraseFile()},
	}
}

// cli returns Pulumi's CLI for stacks at a backend, with variables that keep it from asking the network and from writing
// to the user's home.
func (p Project) cli(backend string, notify func(string)) *cli.CLI {
	c := &cli.CLI{Dir: p.Root, Bin: p.BinDir(), Grace: interruptGrace, Say: notify, Variables: p.variables(backend)}
	if strings.HasPrefix(backend, "http") {
		c = c.With(loginVariables()...)
	}
	return c.With(
		Variable{Name: "PULUMI_HOME", Value: p.home()},
		Variable{Name: "PULUMI_SKIP_UPDATE_CHECK", Value: "true"},
		Variable{Name: "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", Value: "true"},
		// By default 500: each run adds a megabyte, which only Pulumi's makers read.
		Variable{Name: "PULUMI_LOG_ROTATION_MAX_TOTAL_MB", Value: "20"},
	)
}

// loginVariables returns the environment variables for a login to Pulumi Cloud.
func loginVariables() (all []Variable) {
	if token := os.Getenv("PULUMI_ACCESS_TOKEN"); token != "" {
		all = append(all, Variable{Name: "PULUMI_ACCESS_TOKEN", Value: token})
	}
	home, _ := os.UserHomeDir() // without one, the token is needed
	return append(all, Variable{Name: "PULUMI_CREDENTIALS_PATH", Value: cmp.Or(os.Getenv("PULUMI_CREDENTIALS_PATH"), os.Getenv("PULUMI_HOME"), filepath.Join(home, ".pulumi"))})
}
