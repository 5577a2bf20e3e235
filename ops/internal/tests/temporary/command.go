package temporary

import (
	"github.com/shirou/gopsutil/v4/process"
	"golang.org/x/sys/unix"
)

// killCommand kills the command of a killed ops test, with its descendants. It spares processes that have left the session, such as
// a build daemon or another keeper. The command has no separate process group, because it shares the terminal with ops.
func killCommand(pid int) {
	session, err := unix.Getsid(pid)
	if pid <= 1 || err != nil {
		return
	}
	var children []*process.Process
	if p, err := process.NewProcess(int32(pid)); err == nil {
		children, _ = p.Children()
	}
	_ = unix.Kill(pid, unix.SIGKILL) // it may have exited
	for _, child := range children {
		if own, _ := unix.Getsid(int(child.Pid)); own == session {
			killCommand(int(child.Pid))
		}
	}
}
