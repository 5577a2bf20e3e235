// Package terminal decides whether a command that weir runs for the user may prompt at the terminal.
//
// A process that reads its terminal from a background process group is stopped by SIGTTIN, together with the rest of that
// group. A command therefore either stays in the foreground group, or has no terminal, so that opening /dev/tty fails.
package terminal

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// Detach makes c run in a new session without a terminal. Canceling its context kills it and its children. c must come from
// [exec.CommandContext].
func Detach(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	c.Cancel = func() error { return Signal(c, syscall.SIGKILL) }
}

// Signal sends a signal to a started command, and also to its children if it is detached.
func Signal(c *exec.Cmd, signal syscall.Signal) error {
	if c.SysProcAttr != nil && c.SysProcAttr.Setsid {
		return syscall.Kill(-c.Process.Pid, signal)
	}
	return c.Process.Signal(signal)
}

// ShareOrDetach lets c prompt if this process is in the foreground of a terminal, and otherwise calls [Detach]. A Pulumi
// provider is never in the foreground.
func ShareOrDetach(c *exec.Cmd) {
	if !inForeground() {
		Detach(c)
	}
}

func inForeground() bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer tty.Close()
	group, err := unix.IoctlGetInt(int(tty.Fd()), unix.TIOCGPGRP)
	return err == nil && group == syscall.Getpgrp()
}
