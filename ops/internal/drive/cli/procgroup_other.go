//go:build unix && !linux

package cli

import (
	"os/exec"
	"syscall"
)

// setProcessGroup runs the CLI in its own process group, so that it receives Ctrl-C only once, when ops forwards
// it. A second signal would make the CLI abort its current operation.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}
