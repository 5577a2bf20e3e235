//go:build !linux

package remote

import "net"

// acknowledge is a no-op on platforms without TCP_QUICKACK.
func acknowledge(net.Conn) {}
