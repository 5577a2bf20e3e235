package departure

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/remote"
)

// SameAddress reports whether two hosts have the same SSH address and port.
func SameAddress(a, b remote.Host) bool {
	return a.Address == b.Address && cmp.Or(a.Port, remote.DefaultPort) == cmp.Or(b.Port, remote.DefaultPort)
}

// ContainsHost reports whether any of the targets has the address of h.
func ContainsHost(targets map[string]fleet.Target, h remote.Host) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(targets)), func(t fleet.Target) bool { return SameAddress(t.Host, h) })
}

// newInstance reports whether now is another virtual machine than was. An ID that is no longer known counts as new.
func newInstance(was, now remote.Host) bool {
	return was.InstanceID != "" && was.InstanceID != now.InstanceID
}

// Unchanged reports whether a machine keeps its address and its instance.
func Unchanged(was, now remote.Host) bool { return SameAddress(was, now) && !newInstance(was, now) }

// isDifferentHost reports whether err is a host key mismatch, which means that the machine was replaced or
// reinstalled.
func isDifferentHost(err error) bool {
	_, other := errors.AsType[*remote.HostKeyError](err)
	return other
}
