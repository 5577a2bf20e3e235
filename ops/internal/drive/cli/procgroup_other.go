//go:build unix && !linux

package cli

import (
	"os/exec"
	"syscall"
)

// setProcessGroup gives the CLI a process group of its own, so that Ctrl-C reaches it
// once, through us: a second signal makes it drop what it is doing.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}
