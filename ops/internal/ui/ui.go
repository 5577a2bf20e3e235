// Package ui prints a run's progress and messages and prompts the user.
//
// It follows these rules:
//
//   - Only data goes to standard output.
//   - Progress goes to standard error: every step on a terminal, and otherwise a heartbeat line every five
//     seconds during long operations.
//   - Warnings and errors always go to standard error.
//   - Output is append-only, so earlier lines remain readable.
//   - Color is used on terminals unless NO_COLOR is set, and is never the only carrier of meaning.
package ui

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"weir/ops/internal/ui/table"
)

// Console connects a command to its user. It is safe for concurrent use.
type Console struct {
	// In is the source of responses to prompts. Interactive is true if a user types them.
	In          io.Reader
	Interactive bool
	// Out receives data, and Err receives everything else.
	Out, Err io.Writer
	// OutStyle and ErrStyle describe the display capabilities of Out and Err.
	OutStyle, ErrStyle table.Style
	// Live is true if a user is watching Err, which enables step-by-step progress.
	Live bool
	// Columns, if set, returns the width of Err, or 0 unless it is a terminal.
	Columns func() int
	// Now returns the current time.
	Now func() time.Time
	// ExpandCommands, if set, rewrites the commands in a message into the form that the user should type.
	ExpandCommands func(text string) string

	mu   sync.Mutex
	last lastEvent
}

// IgnoreBrokenPipe lets a change continue after the reader of its output exits, as in `ops up | head`.
func (c *Console) IgnoreBrokenPipe() {
	signal.Ignore(syscall.SIGPIPE)
	c.Out, c.Err = epipeIgnorer{c.Out}, epipeIgnorer{c.Err}
}

// epipeIgnorer is a writer that ignores EPIPE errors.
type epipeIgnorer struct{ io.Writer }

func (u epipeIgnorer) Write(p []byte) (int, error) {
	n, err := u.Writer.Write(p)
	if errors.Is(err, syscall.EPIPE) {
		return len(p), nil
	}
	return n, err
}

// Note prints a one-line informational message.
func (c *Console) Note(text string) {
	text = c.typed(text)
	c.last.set("", text, time.Time{})
	c.line(c.ErrStyle.Faint("note: " + text))
}

// Warn prints a warning.
func (c *Console) Warn(text string) { c.line(c.ErrStyle.Bad("warning: ") + c.typed(text)) }

// Fail prints an error. Messages that are identical for several machines are merged.
func (c *Console) Fail(text string) {
	lines := strings.Split(strings.Join(mergeMessages(strings.Split(c.typed(text), "\n")), "\n"), "\n")
	for i, line := range lines {
		lines[i] = table.Printable(line) // sanitize, because the line may contain output from a machine
	}
	c.line(c.ErrStyle.Bad("error: ") + strings.Join(lines, "\n"))
}

func (c *Console) typed(text string) string {
	if c.ExpandCommands == nil {
		return text
	}
	return c.ExpandCommands(text)
}

func (c *Console) line(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintln(c.Err, text)
}

// Prompt prompts the user and returns the input with surrounding whitespace trimmed. It returns an error at the
// end of the input, and ErrInterrupted after Ctrl-C.
func (c *Console) Prompt(prompt string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	line, err := unlessInterrupted(func() { fmt.Fprint(c.Err, prompt+" ") }, func() (string, error) { return readLine(c.In) })
	switch {
	case errors.Is(err, ErrInterrupted):
		fmt.Fprintln(c.Err)
		return "", err
	case err != nil && line == "":
		return "", fmt.Errorf("read input for prompt %q: %w", prompt, err)
	}
	return strings.TrimSpace(line), nil
}

// Confirm prompts for confirmation. It requires the whole word "yes", because users type "y" out of habit.
func (c *Console) Confirm(prompt string) (bool, error) {
	reply, err := c.Prompt(prompt + " Type yes to confirm:")
	if err == nil && strings.EqualFold(reply, "y") {
		reply, err = c.Prompt("Type yes in full to confirm, or anything else to cancel:")
		if errors.Is(err, io.EOF) { // the input ended after "y"
			return false, nil
		}
	}
	return strings.EqualFold(reply, "yes"), err
}

// unlessInterrupted calls show to print a prompt, then waits for either input or a termination signal.
func unlessInterrupted[T any](show func(), read func() (T, error)) (T, error) {
	type reply struct {
		text T
		err  error
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	show()
	typed := make(chan reply, 1)
	go func() {
		text, err := read()
		typed <- reply{text, err}
	}()
	select {
	case a := <-typed:
		return a.text, a.err
	case <-ctx.Done():
		var none T
		return none, ErrInterrupted
	}
}

// readLine reads one byte at a time, so that it does not consume input that belongs to the next prompt.
func readLine(r io.Reader) (string, error) {
	var line []byte
	for b := make([]byte, 1); ; {
		n, err := r.Read(b)
		switch {
		case n > 0 && b[0] == '\n':
			return string(line), nil
		case n > 0:
			line = append(line, b[0])
		case err != nil:
			return string(line), err
		}
	}
}

// Progress reports progress: immediately on a terminal, and otherwise with the next line of [Progress.Beat].
func (c *Console) Progress(text string) {
	text = c.typed(text)
	c.last.set("", text, c.Now())
	if c.Live {
		c.line(c.ErrStyle.Faint(text))
	}
}
