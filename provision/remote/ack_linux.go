package remote

import (
	"net"
	"syscall"
)

// tcpQuickACK is TCP_QUICKACK from linux/tcp.h.
const tcpQuickACK = 12

// acknowledge disables delayed ACKs on conn. sshd leaves Nagle's algorithm enabled until its first session, so
// it holds back the response to our first request until its earlier data is acknowledged, which the kernel
// would delay by 40 ms. TCP_QUICKACK is not permanent, so it is set again after every read.
func acknowledge(conn net.Conn) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpQuickACK, 1) })
	}
}
