package e2e

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/testenv"
	"weir/testenv/internal/distance"
)

// repository returns the root of the checkout. It fails unless `make build` has populated bin.
func repository() (string, error) {
	dir, err := filepath.Abs("../..")
	if err != nil {
		return "", err
	}
	for _, program := range []string{"ops", "pulumi-resource-weir", "jobs"} {
		if _, err := os.Stat(filepath.Join(dir, "bin", program)); err != nil {
			return "", errors.New("bin/" + program + " is not there: run `make build` first, or `make test`, which does")
		}
	}
	return dir, nil
}

func repositoryOf(t *testing.T) string {
	t.Helper()
	dir, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// project is the fixture for a stack: a project directory that uses the checkout's binaries, but has its own state, keys and
// passphrase. Its commands run on that stack. The methods that return a project return a copy with the same directory.
type project struct {
	dir, stack string
	machines   []testenv.Machine
	// prefix is the name of the stack's containers, without their number.
	prefix string
	env    []string
	// link, if set, puts a firewall and a delay between the commands and the machines.
	link *distance.Link
}

// newProject returns a project without a stack file, which is removed when the test ends. With the stack "", ops selects the stack.
func newProject(t *testing.T, stack string) project {
	t.Helper()
	p, err := projectIn(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return p.forStack(stack)
}

// forStack selects another stack of the same project.
func (p project) forStack(stack string) project {
	p.stack = stack
	return p
}

// withEnv adds variables, as NAME=value, to the environment of the commands.
func (p project) withEnv(variables ...string) project {
	p.env = slices.Concat(p.env, variables)
	return p
}

// withContainers is for a stack that creates its own containers, and numbers them from 1 after the prefix. The first count of
// them become the project's machines. All are removed when the test ends.
func (p project) withContainers(t *testing.T, prefix string, count int) project {
	t.Helper()
	cleanUpContainers(t, p.stack)
	return p.namingContainers(prefix, count)
}

// namingContainers is like withContainers, but leaves the removal to the caller, whose cluster outlives one test.
func (p project) namingContainers(prefix string, count int) project {
	p.prefix, p.machines = prefix, make([]testenv.Machine, count)
	for i := range p.machines {
		p.machines[i] = p.machine(i + 1)
	}
	return p
}

// withBareMachines creates the numbered bare machines, which the stack reaches over SSH. They are removed when the test ends.
func (p project) withBareMachines(t *testing.T, numbers ...int) project {
	t.Helper()
	cleanUpBareMachines(t, numbers...)
	p.machines = bareMachines(t, numbers...)
	return p
}

// machine returns the container with the given number.
func (p project) machine(number int) testenv.Machine {
	return testenv.Machine{Stack: p.stack, Name: p.prefix + strconv.Itoa(number)}
}

// mainPIDs returns the main PIDs of the units, as one string for each machine. A stopped unit has the PID 0.
func (p project) mainPIDs(t *testing.T, units ...string) (all []string) {
	t.Helper()
	if len(p.machines) == 0 {
		t.Fatal("got a project without machines, want one from withContainers or withBareMachines")
	}
	for _, m := range p.machines {
		all = append(all, strings.TrimSpace(on(t, m, "systemctl show --property=MainPID --value "+remote.QuoteAll(units...))))
	}
	return all
}

// cleanUpContainers removes a stack's containers now, in case a killed run left some, and again when the test ends.
func cleanUpContainers(t *testing.T, stack string) {
	t.Helper()
	removeContainers(t, stack)
	t.Cleanup(func() { removeContainers(t, stack) })
}

// removeContainers removes a stack's containers and network, and returns their names.
func removeContainers(t *testing.T, stack string) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(cleanupContext(t), sweepTimeout)
	defer cancel()
	removed, err := testenv.Sweep(ctx, stack)
	if err != nil {
		t.Fatal(err)
	}
	return removed
}

// projectIn creates a project in a directory that the caller removes.
func projectIn(dir string) (project, error) {
	repo, err := repository()
	if err != nil {
		return project{}, err
	}
	file, err := os.ReadFile(filepath.Join(repo, "Pulumi.yaml"))
	if err != nil {
		return project{}, err
	}
	if err := os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), file, 0o644); err != nil {
		return project{}, err
	}
	for _, name := range []string{"bin", "infra"} {
		link := filepath.Join(dir, name)
		// In a kept project, the existing link may point to a different checkout.
		if err := os.Remove(link); err != nil && !errors.Is(err, os.ErrNotExist) {
			return project{}, err
		}
		if err := os.Symlink(filepath.Join(repo, name), link); err != nil {
			return project{}, err
		}
	}
	return project{dir: dir, link: defaultLink}, noEngineLogs(dir)
}

// noEngineLogs disables the Pulumi engine's logs by creating a file at the path of its log directory. Logging adds
// about 10% to each run, and no test reads the logs.
func noEngineLogs(dir string) error {
	home := filepath.Join(dir, ".weir", "pulumi")
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(home, "logs"), nil, 0o600)
}

func newFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// usersPassword is the password of the test users anna and bert.
const usersPassword = "correct-horse-battery"
