package departure

import (
	"cmp"

	"weir/provision/remote"
)

// SameAddress reports whether two hosts have the same SSH address and port.
func SameAddress(a, b remote.Host) bool {
	return a.Address == b.Address && cmp.Or(a.Port, remote.DefaultPort) == cmp.Or(b.Port, remote.DefaultPort)
}
