package ui

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"weir/provision/remote"
)

// EnterRawMode puts the terminal in raw mode for a remote session, so that every key, including Ctrl-C, goes to
// that session until restore is called. If the console is not interactive, the streams are passed through as pipes.
// So is the redirected output of a command other than a shell, because a remote terminal would alter line ends and merge stderr into it.
func (c *Console) EnterRawMode(getenv func(string) string, shell bool) (t remote.Terminal, restore func(), err error) {
	t = remote.Terminal{Stdin: c.In, Stdout: c.Out, Stderr: c.Err}
	terminal, ok := c.In.(*os.File)
	out, isFile := c.Out.(*os.File)
	if !ok || !c.Interactive || !shell && (!isFile || !term.IsTerminal(int(out.Fd()))) {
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

// Foreground reports whether this process is in the terminal's foreground process group, so that Ctrl-C reaches
// it and its children.
func Foreground() bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer tty.Close()
	group, err := unix.IoctlGetInt(int(tty.Fd()), unix.TIOCGPGRP)
	return err == nil && group == unix.Getpgrp()
}

// ColumnsOf returns the current width of a terminal, or 0 for any other writer.
func ColumnsOf(w io.Writer) (columns int) {
	if f, isFile := w.(*os.File); isFile {
		columns, _, _ = term.GetSize(int(f.Fd()))
	}
	return max(0, columns)
}

// size returns the terminal's size, or 80x24 if it is unknown.
func size(fd int) (columns, rows int) {
	columns, rows, err := term.GetSize(fd)
	if err != nil || columns <= 0 || rows <= 0 {
		return 80, 24
	}
	return columns, rows
}

// ErrInterrupted is returned when the user interrupts a prompt.
var ErrInterrupted = errors.New("interrupted")

// PromptHidden prompts for input without echoing it. It requires Interactive. It handles interrupts itself, so
// that the terminal is never left with echo disabled.
func (c *Console) PromptHidden(prompt string) (string, error) {
	terminal, ok := c.In.(*os.File)
	if !ok || !c.Interactive {
		return "", fmt.Errorf("cannot prompt for %q: not running in a terminal", prompt)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	fd := int(terminal.Fd())
	saved, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("read input for prompt %q: %w", prompt, err)
	}
	defer fmt.Fprintln(c.Err) // the user's newline was not echoed either
	text, err := unlessInterrupted(func() { fmt.Fprint(c.Err, prompt+" ") }, func() ([]byte, error) { return term.ReadPassword(fd) })
	switch {
	case errors.Is(err, ErrInterrupted):
		return "", errors.Join(err, term.Restore(fd, saved))
	case err != nil:
		return "", fmt.Errorf("read input for prompt %q: %w", prompt, err)
	}
	return string(text), nil
}
