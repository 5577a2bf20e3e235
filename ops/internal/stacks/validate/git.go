package validate

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"time"

	"weir/provision/hint"
)

// gitTimeout limits one Git command, which reads only local files and normally takes milliseconds.
const gitTimeout = time.Minute

// commit reads the project's files as they are in a Git commit.
type commit struct {
	ctx     context.Context
	dir, id string
	// failure is the first error of Git while reading a file. It must not be mistaken for a problem in the file.
	failure error
}

func openCommit(ctx context.Context, dir, ref string) (*commit, error) {
	c := &commit{ctx: ctx, dir: dir}
	if _, err := c.git("rev-parse", "--git-dir"); err != nil {
		return nil, fmt.Errorf("--against needs a Git repository: %w", err)
	}
	id, err := c.git("rev-parse", "--verify", "--quiet", "--end-of-options", ref+"^{commit}")
	if c.id = strings.TrimSpace(string(id)); err != nil || strings.HasPrefix(c.id, "^") {
		return nil, hint.Wrap(fmt.Errorf("this repository has no commit %q", ref), "check the name, or fetch the commit; a pipeline's clone is often shallow (docs/teams.md#check-pull-requests)")
	}
	return c, nil
}

// git runs a command in the project directory. A partial clone would otherwise fetch missing objects from its remote.
func (c *commit) git(args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(c.ctx, gitTimeout)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", append([]string{"-c", "core.fsmonitor=false", "--literal-pathspecs"}, args...)...)
	cmd.Dir, cmd.Stderr = c.dir, &stderr
	cmd.Env = append(os.Environ(), "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=", "GIT_OPTIONAL_LOCKS=0")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return out, nil
}

// touched returns the project's tracked files that differ from the commit.
func (c *commit) touched() ([]string, error) {
	out, err := c.git("diff", "--name-only", "--no-renames", "--no-ext-diff", "--ignore-submodules", "--relative", "-z", c.id, "--")
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), err
}

func (c *commit) ReadFile(name string) ([]byte, error) {
	out, err := c.git("ls-tree", c.id, "--", name)
	if err == nil && len(out) == 0 {
		return nil, fs.ErrNotExist
	}
	if err == nil {
		out, err = c.git("cat-file", "blob", c.id+":./"+name)
	}
	if err != nil {
		c.failure = err
	}
	return out, err
}
