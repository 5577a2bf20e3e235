package fleet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"weir/provision/internal/terminal"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

const (
	// maxHookOutput is how much of the end of a hook's output an error shows.
	maxHookOutput = 900
	// hookPipeTimeout limits the wait for the output of a hook that has exited. A process that it started may keep the pipe open.
	hookPipeTimeout = time.Second
)

// Hook is an operator's shell command. It runs on this host, which has the credentials for load balancers and alerting.
type Hook struct {
	Command string
	// Dir is the working directory.
	Dir     string
	Timeout time.Duration
}

// run runs the command with additional environment variables. At the timeout, it kills the command and its children.
// The command has no terminal, so that it behaves the same under ops, under Pulumi and in a scheduled run.
func (h Hook) run(ctx context.Context, env []string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, h.Timeout, fmt.Errorf("timed out after %s", h.Timeout))
	defer cancel()
	var output tail
	c := exec.CommandContext(ctx, "sh", "-c", h.Command)
	c.Dir, c.Env, c.Stdout, c.Stderr, c.WaitDelay = h.Dir, append(os.Environ(), env...), &output, &output, hookPipeTimeout
	terminal.Detach(c)
	err := c.Run()
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if text := output.String(); text != "" {
		err = fmt.Errorf("%w: %s", err, text)
	}
	return hint.Wrap(err, "the next run repeats the hook (docs/changes.md#hooks)")
}

// tail keeps the last maxHookOutput bytes that are written to it.
type tail struct {
	data []byte
	cut  bool
}

func (t *tail) Write(p []byte) (int, error) {
	if t.data = append(t.data, p...); len(t.data) > maxHookOutput {
		t.data, t.cut = t.data[len(t.data)-maxHookOutput:], true
	}
	return len(p), nil
}

// String returns the output on one line. It drops a word that was cut, because part of a secret would not be masked.
func (t *tail) String() string {
	words := strings.Fields(string(t.data))
	if t.cut && len(words) > 0 {
		words[0] = "..."
	}
	return remote.Plain(strings.Join(words, " "))
}
