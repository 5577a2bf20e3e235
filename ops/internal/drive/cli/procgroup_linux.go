package cli

import (
	"os/exec"
	"syscall"
)

// setProcessGroup runs the CLI in a separate process group, so that Ctrl-C reaches it only once, forwarded by
// ops. A second signal would make it abort immediately. If ops is killed, the CLI gets SIGINT instead of
// continuing in the background.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGINT}
}
