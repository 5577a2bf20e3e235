// Package ui shows a run to the person who waits for it.
//
// The rules: data goes to standard output and is all that a pipe gets;
// progress goes to standard error: each step where that is a terminal, else a line
// every five seconds of what takes longer; warnings and errors go to standard error
// always. Lines are only ever added, so that what was said can be read again. Colour
// is used on terminals, unless NO_COLOR is set, and never carries meaning alone.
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

	"weir/ops/ui/table"
)

// Console connects a command to its user. It is safe for concurrent use.
type Console struct {
	// In provides answers; Interactive says that a person types them.
	In          io.Reader
	Interactive bool
	// Out takes data, Err everything else.
	Out, Err io.Writer
	// OutStyle and ErrStyle are what the two can show.
	OutStyle, ErrStyle table.Style
	// Live says that somebody watches Err: progress is shown.
	Live bool
	// Now is the clock.
	Now func() time.Time
	// Typed, when set, completes the commands that a message names.
	Typed func(text string) string

	mu   sync.Mutex
	last lastEvent
}

// Outlive lets a change continue if the reader of its output ends, as in `ops up | head`.
func (c *Console) IgnoreBrokenPipe() {
	signal.Ignore(syscall.SIGPIPE)
	c.Out, c.Err = epipeIgnorer{c.Out}, epipeIgnorer{c.Err}
}

// unheard is an output whose reader may leave.
type epipeIgnorer struct{ io.Writer }

func (u epipeIgnorer) Write(p []byte) (int, error) {
	n, err := u.Writer.Write(p)
	if errors.Is(err, syscall.EPIPE) {
		return len(p), nil
	}
	return n, err
}

// Note says something that a person should know, in a line.
func (c *Console) Note(text string) {
	c.last.set("", text, time.Time{})
	c.line(c.ErrStyle.Faint("note: " + c.typed(text)))
}

// Warn says what is hardly meant.
func (c *Console) Warn(text string) { c.line(c.ErrStyle.Bad("warning: ") + c.typed(text)) }

// Fail says why a command could not do its work; what holds for several machines,
// once.
func (c *Console) Fail(text string) {
	lines := strings.Split(strings.Join(mergeMessages(strings.Split(c.typed(text), "\n")), "\n"), "\n")
	for i, line := range lines {
		lines[i] = table.Printable(line) // it may hold a machine's words
	}
	c.line(c.ErrStyle.Bad("error: ") + strings.Join(lines, "\n"))
}

func (c *Console) typed(text string) string {
	if c.Typed == nil {
		return text
	}
	return c.Typed(text)
}

func (c *Console) line(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintln(c.Err, text)
}

// Ask puts a question and returns the answer, without outer space. It fails
// where the input ends, and with ErrInterrupted after Ctrl-C.
func (c *Console) Ask(prompt string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	line, err := unlessInterrupted(func() { fmt.Fprint(c.Err, prompt+" ") }, func() (string, error) { return readLine(c.In) })
	switch {
	case errors.Is(err, ErrInterrupted):
		fmt.Fprintln(c.Err)
		return "", err
	case err != nil && line == "":
		return "", fmt.Errorf("no answer to %q: %w", prompt, err)
	}
	return strings.TrimSpace(line), nil
}

// Confirm asks for a yes, the whole word: a letter is typed by habit.
func (c *Console) Confirm(prompt string) (bool, error) {
	reply, err := c.Ask(prompt + " Type yes:")
	if err == nil && strings.EqualFold(reply, "y") {
		reply, err = c.Ask("Type the whole word, yes, or anything else to change nothing:")
		if errors.Is(err, io.EOF) { // y was all there was
			return false, nil
		}
	}
	return strings.EqualFold(reply, "yes"), err
}

// unlessInterrupted puts a question, and waits for its answer or a signal to stop.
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

// readLine reads a byte at a time: what follows the line is the next answer.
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
	c.last.set("", text, c.Now())
	if c.Live {
		c.line(c.ErrStyle.Faint(text))
	}
}
