package ui

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"weir/provision/remote"
)

// HandOver gives the person's terminal to a session elsewhere, until giveBack is
// called: every key goes there, Ctrl-C too. Where no person is there, the two
// ends are pipes.
func (c *Console) HandOver(getenv func(string) string) (t remote.Terminal, restore func(), err error) {
	t = remote.Terminal{Stdin: c.In, Stdout: c.Out, Stderr: c.Err}
	terminal, ok := c.In.(*os.File)
	if !ok || !c.Interactive {
		return t, func() {}, nil
	}
	fd := int(terminal.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return t, nil, err
	}
	t.Kind = cmp.Or(getenv("TERM"), "dumb")
	t.Columns, t.Rows = size(fd)
	changed := make(chan os.Signal, 1)
	signal.Notify(changed, syscall.SIGWINCH)
	sizes, done := make(chan [2]int), make(chan struct{})
	t.Resized = sizes
	go func() {
		for {
			select {
			case <-done:
				return
			case <-changed:
			}
			columns, rows := size(fd)
			select {
			case <-done:
				return
			case sizes <- [2]int{rows, columns}:
			}
		}
	}()
	return t, func() {
		signal.Stop(changed)
		close(done)
		_ = term.Restore(fd, before)
	}, nil
}

// Foreground reports whether what is typed at the terminal, such as Ctrl-C, reaches this process and its children.
func Foreground() bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer tty.Close() //nolint:errcheck // it was only asked
	group, err := unix.IoctlGetInt(int(tty.Fd()), unix.TIOCGPGRP)
	return err == nil && group == unix.Getpgrp()
}

// size returns the terminal's size, or that of the oldest terminals if it is unknown.
func size(fd int) (columns, rows int) {
	columns, rows, err := term.GetSize(fd)
	if err != nil || columns <= 0 || rows <= 0 {
		return 80, 24
	}
	return columns, rows
}

// ErrInterrupted says that a person ended a question instead of answering it.
var ErrInterrupted = errors.New("interrupted")

// AskHidden puts a question whose answer the terminal does not show. It needs
// Interactive. It hears an interrupt itself, so that the terminal is never left
// without its echo.
func (c *Console) AskHidden(prompt string) (string, error) {
	terminal, ok := c.In.(*os.File)
	if !ok || !c.Interactive {
		return "", fmt.Errorf("no answer to %q: there is no terminal", prompt)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	fd := int(terminal.Fd())
	saved, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("no answer to %q: %w", prompt, err)
	}
	defer fmt.Fprintln(c.Err) // the answer's own newline is not shown either
	text, err := unlessInterrupted(func() { fmt.Fprint(c.Err, prompt+" ") }, func() ([]byte, error) { return term.ReadPassword(fd) })
	switch {
	case errors.Is(err, ErrInterrupted):
		return "", errors.Join(err, term.Restore(fd, saved))
	case err != nil:
		return "", fmt.Errorf("no answer to %q: %w", prompt, err)
	}
	return string(text), nil
}
