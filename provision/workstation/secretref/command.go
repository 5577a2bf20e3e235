package secretref

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"weir/provision/internal/terminal"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// pipeTimeout limits the wait for the output of a command that has exited. An agent that it started may keep the pipes open.
const pipeTimeout = time.Second

// run returns the standard output of a command line. Standard error is reported only if the command fails.
func (r *Resolver) run(ctx context.Context, dir, line string) ([]byte, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	stdout, stderr := &limitedBuffer{full: func() { stop(errTooLong) }}, &limitedBuffer{full: func() {}}
	c := exec.CommandContext(ctx, "sh", "-c", line)
	c.Dir, c.Stdout, c.Stderr, c.WaitDelay = dir, stdout, stderr, pipeTimeout
	terminal.ShareOrDetach(c)
	err := c.Run()
	switch {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return stdout.data, nil
	case len(stdout.data) > MaxBytes: // standard error cannot be masked without all of the output
		return nil, errTooLong
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	}
	var printed runlog.Masker
	printed.AddSecrets(string(stdout.data))
	if text := strings.TrimSpace(printed.Text(r.Masked(string(stderr.data)))); text != "" {
		return nil, fmt.Errorf("%w: %s", err, remote.Plain(strings.Join(strings.Fields(text), " ")))
	}
	return nil, err
}

// limitedBuffer keeps one byte more than a secret may have, and calls full when it has them.
type limitedBuffer struct {
	data []byte
	full func()
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	b.data = append(b.data, p[:min(len(p), MaxBytes+1-len(b.data))]...)
	if len(b.data) > MaxBytes {
		b.full()
	}
	return len(p), nil
}
