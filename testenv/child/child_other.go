//go:build !linux

package child

import "syscall"

// Bound has no effect outside Linux, so a child process may outlive a killed test.
func Bound(a syscall.SysProcAttr) *syscall.SysProcAttr { return &a }
