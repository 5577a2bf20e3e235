// Package mount determines which mount holds each data directory of a machine, and compares it with the machine's record
// and with /etc/fstab and the mount units. That distinguishes an unmounted or unrelated disk from an empty replacement.
// It also inspects and allocates the reserve on those file systems.
//
// The record is in /etc, because the manifests may be on the missing disk, and the state can be lost. A new UUID is not
// enough for a refusal, because a replacement has one too. The units do not check the mounts, because adding that would
// restart every broker.
//
// This package is not part of weir's public API.
package mount

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"weir/provision/message/hint"
)

// Manual is the section that explains the problems of this package.
const Manual = "docs/data.md#an-unmounted-disk"

// Directory is a data directory, which need not exist.
type Directory struct {
	Path string
	// Mount names the mount that holds the directory now. Recorded names the one in the record, or is empty.
	Mount, Recorded string
	// UUID identifies the mount's file system, and is empty if it is unknown. RecordedUUID is the one in the record.
	UUID, RecordedUUID string
	// Unmounted is the mount point of an entry in /etc/fstab, or of a mount unit, that would hold the directory but is not mounted.
	Unmounted string
	// Holder is the mount that holds the directory now.
	Holder Mount

	// recordedIsMounted is true if anything is mounted at the recorded mount point.
	recordedIsMounted bool
	// unit is the mount unit for Unmounted, or empty for an entry in /etc/fstab.
	unit string
	// unrelated is the reason why a new file system without the data is not a replacement, or empty.
	unrelated string
}

// Moved reports whether the directory is on another mount than the recorded one, or on an unrelated disk.
func (d Directory) Moved() bool {
	return d.Recorded != "" && d.Recorded != d.Mount || d.unrelated != ""
}

// Unrecorded reports whether the record lacks the directory, or its file system is an acceptable replacement.
func (d Directory) Unrecorded() bool {
	return d.Recorded == "" || d.UUID != d.RecordedUUID && !d.Misplaced()
}

// Misplaced reports whether a server must not use the directory, because its data may be on another disk.
func (d Directory) Misplaced() bool { return d.Unmounted != "" || d.Moved() }

// Problem describes a misplaced directory.
func (d Directory) Problem() string {
	switch {
	case d.unit != "":
		return d.Unmounted + " has the unit " + d.unit + " but is not mounted, so " + d.fallback(d.Unmounted)
	case d.Unmounted != "":
		return d.Unmounted + " is in /etc/fstab but is not mounted, so " + d.fallback(d.Unmounted)
	case d.unrelated != "":
		return fmt.Sprintf("%s is not the file system that had the data of %s (UUID %s): %s", d.Mount, d.Path, d.RecordedUUID, d.unrelated)
	case !d.recordedIsMounted:
		return pointOf(d.Recorded) + " is not mounted, so " + d.fallback(pointOf(d.Recorded))
	}
	return fmt.Sprintf("%s is on the mount %s, but its data was on %s", d.Path, d.Mount, d.Recorded)
}

// fallback describes the directory's location while nothing is mounted at point.
func (d Directory) fallback(point string) string {
	if point == d.Path {
		return "the directory is on " + d.Mount
	}
	return d.Path + " is on " + d.Mount
}

// Expected describes where a misplaced directory should be.
func (d Directory) Expected() string {
	if d.Unmounted != "" {
		return expectsDisk + d.Unmounted
	}
	if d.unrelated != "" {
		return expectsMount + d.Recorded + " with UUID " + d.RecordedUUID
	}
	return expectsMount + d.Recorded
}

const expectsDisk, expectsMount = "a disk mounted at ", "the directory on the mount "

// IsExpectation reports whether text is a result of [Directory.Expected]. A stored difference has only that text.
func IsExpectation(text string) bool {
	return strings.HasPrefix(text, expectsDisk) || strings.HasPrefix(text, expectsMount)
}

// Hint returns the next step for a misplaced directory on a machine. An entry of /etc/fstab or a mount unit cannot be
// overridden, because systemd would mount it before it starts the server.
func (d Directory) Hint(machine string) string {
	accept := fmt.Sprintf("if the change is intended, run `ops disk accept-mount %s` (%s)", machine, Manual)
	switch {
	case d.Unmounted != "":
		return fmt.Sprintf("mount the disk or its replacement at %s, or remove %s if it is obsolete (%s)", d.Unmounted, cmp.Or(d.unit, "the entry"), Manual)
	case d.unrelated != "":
		return fmt.Sprintf("mount the file system with UUID %s at %s; %s", d.RecordedUUID, pointOf(d.Recorded), accept)
	case !d.recordedIsMounted:
		return fmt.Sprintf("mount the disk or its replacement at %s; %s", pointOf(d.Recorded), accept)
	}
	return "restore the previous mount; " + accept
}

// pointOf returns the mount point in the name of a mount.
func pointOf(name string) string {
	point, _, _ := strings.Cut(name, "[")
	return point
}

// Refuse returns an error that names each misplaced directory of a machine, or nil.
func Refuse(machine string, dirs []Directory) error {
	var errs []error
	for _, d := range dirs {
		if d.Misplaced() {
			errs = append(errs, hint.Wrap(fmt.Errorf("machine %s: %s", machine, d.Problem()), "%s", d.Hint(machine)))
		}
	}
	return errors.Join(errs...)
}
