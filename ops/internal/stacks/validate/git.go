package validate

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"weir/provision/message/hint"
)

const (
	// gitTimeout limits all Git commands of one run together. They read only local files, and normally take milliseconds.
	gitTimeout = time.Minute
	// maxFileBytes limits a file in a commit, like a stack file or the included files of the work tree.
	maxFileBytes = 4 << 20
)

// commit reads the project's files as they are in a Git commit. One process serves all files, because a stack file can
// include hundreds.
type commit struct {
	// id is the commit's object name. dir is the project directory, and prefix is its path in the repository.
	id, dir, prefix string

	batch     *exec.Cmd
	requests  io.WriteCloser
	responses *bufio.Reader
	// failure is the first error of Git while reading a file. It must not be mistaken for a problem in the file.
	failure error
}

// openCommit resolves a ref in the repository that contains dir. The caller must close the commit.
func openCommit(ctx context.Context, dir, ref string) (*commit, error) {
	c := &commit{dir: dir}
	prefix, err := c.output(ctx, "rev-parse", "--show-prefix")
	if err != nil {
		return nil, fmt.Errorf("--against needs a Git repository: %w", err)
	}
	id, err := c.output(ctx, "rev-parse", "--verify", "--quiet", "--end-of-options", ref+"^{commit}")
	if err != nil || strings.HasPrefix(id, "^") {
		return nil, hint.Wrap(fmt.Errorf("this repository has no commit %q", ref), "check the name, or fetch the commit; a pipeline's clone is often shallow (docs/teams.md#check-pull-requests)")
	}
	c.id, c.prefix = strings.TrimSpace(id), strings.TrimSuffix(prefix, "\n")
	c.batch = c.command(ctx, "cat-file", "--batch", "--follow-symlinks")
	if c.requests, err = c.batch.StdinPipe(); err != nil {
		return nil, err
	}
	responses, err := c.batch.StdoutPipe()
	if err != nil {
		return nil, err
	}
	c.responses = bufio.NewReader(responses)
	return c, c.batch.Start()
}

func (c *commit) close() {
	_ = c.batch.Process.Kill() // it may be writing a file that was too large to read
	_ = c.batch.Wait()
}

// command returns a Git command that opens no connection. A partial clone would otherwise fetch missing objects.
func (c *commit) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-c", "core.fsmonitor=false", "-c", "diff.relative=false"}, args...)...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=", "GIT_OPTIONAL_LOCKS=0")
	return cmd
}

func (c *commit) output(ctx context.Context, args ...string) (string, error) {
	out, err := c.command(ctx, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("git %s: %s", args[0], cmp.Or(strings.TrimSpace(string(exit.Stderr)), exit.Error()))
	}
	return string(out), err
}

// touched returns the repository's tracked files and submodules that differ from the commit, relative to the project directory.
func (c *commit) touched(ctx context.Context) ([]string, error) {
	out, err := c.output(ctx, "diff", "--name-only", "--no-renames", "--no-ext-diff", "--ignore-submodules=dirty", "-z", c.id, "--")
	files := strings.FieldsFunc(out, func(r rune) bool { return r == 0 })
	for i, file := range files {
		files[i], _ = filepath.Rel("/"+c.prefix, "/"+file) // both are absolute
	}
	return files, err
}

// ReadFile returns a file by its slash-separated path in the project, or [fs.ErrNotExist].
func (c *commit) ReadFile(name string) ([]byte, error) {
	if c.failure != nil {
		return nil, c.failure
	}
	text, regular, err := c.request(name)
	if err != nil {
		c.failure = fmt.Errorf("cannot read %s from commit %.8s: %w", name, c.id, err)
		return nil, c.failure
	}
	if !regular {
		return nil, fs.ErrNotExist
	}
	return text, nil
}

// request reads one response of git cat-file. Unless the path is missing, its header ends with the size of its content.
// regular is false for a directory, and for a symbolic link that leads to no file in the repository.
func (c *commit) request(name string) (text []byte, regular bool, err error) {
	if _, err := fmt.Fprintf(c.requests, "%s:%s%s\n", c.id, c.prefix, name); err != nil {
		return nil, false, err
	}
	header, err := c.responses.ReadString('\n')
	if err != nil || strings.HasSuffix(header, " missing\n") {
		return nil, false, err
	}
	size, err := strconv.ParseUint(strings.TrimSpace(header[strings.LastIndexByte(header, ' ')+1:]), 10, 64)
	if err != nil {
		return nil, false, fmt.Errorf("unexpected response %q", header)
	}
	if size > maxFileBytes {
		return nil, false, fmt.Errorf("it exceeds the limit of %d MiB", maxFileBytes>>20)
	}
	text = make([]byte, size+1) // a newline follows the content
	_, err = io.ReadFull(c.responses, text)
	return text[:size], strings.Contains(header, " blob "), err
}
