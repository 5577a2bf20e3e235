package child

import "syscall"

// Bound returns a copy of a that makes the kernel kill the child process when its parent exits for any reason.
func Bound(a syscall.SysProcAttr) *syscall.SysProcAttr {
	a.Pdeathsig = syscall.SIGKILL
	return &a
}
