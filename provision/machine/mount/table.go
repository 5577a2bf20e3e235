package mount

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote/reply"
)

// Mount is a mounted file system, as listed in /proc/self/mountinfo.
type Mount struct {
	// Point is the mount point, Kind the file system type, and Source the device.
	Point, Kind, Source string
	// Options merges the options of the mount and of its file system.
	Options []string

	id, parent, device string
	// root is the directory of the file system that is mounted. It is "/" except for bind mounts and subvolumes.
	root string
}

// Has reports whether the mount has an option.
func (m Mount) Has(option string) bool { return slices.Contains(m.Options, option) }

// name identifies the mount in the record and in messages, in the notation of findmnt: "/data", or "/data[/kafka]" for a
// bind mount. It omits the device, so that a replacement disk has the same name. The root of "/" is omitted too, because
// it changes with every snapshot on some distributions.
func (m Mount) name() string {
	if m.root == "/" || m.Point == "/" {
		return reply.Clip(m.Point)
	}
	return reply.Clip(m.Point + "[" + m.root + "]")
}

// Table lists the mounts of a machine in the kernel's order.
type Table []Mount

// Add parses a line of /proc/self/mountinfo; see proc(5). It ignores a malformed line.
func (t *Table) Add(line string) {
	before, after, ok := strings.Cut(line, " - ")
	own, fs := strings.Fields(before), strings.Fields(after)
	if !ok || len(own) < 6 || len(fs) < 3 {
		return
	}
	*t = append(*t, Mount{
		Point: unescape(own[4]), Kind: reply.Clip(fs[0]), Source: reply.Clip(unescape(fs[1])),
		Options: append(strings.Split(own[5], ","), strings.Split(fs[2], ",")...),
		id:      own[0], parent: own[1], device: own[2], root: unescape(own[3]),
	})
}

// unescape decodes the octal escapes for whitespace and backslashes.
func unescape(field string) string {
	if !strings.Contains(field, `\`) {
		return field
	}
	for _, c := range []byte(" \t\n\\") {
		field = strings.ReplaceAll(field, fmt.Sprintf(`\%03o`, c), string(c))
	}
	return field
}

// Of returns the mount that holds a path without symbolic links. It skips mounts that a later mount hides, and automount
// points whose disk is missing.
func (t Table) Of(path string) (found Mount, ok bool) {
	above := slices.DeleteFunc(slices.Clone(t), func(m Mount) bool { return !contains(m.Point, path) })
	slices.SortStableFunc(above, func(a, b Mount) int { return len(a.Point) - len(b.Point) })
	hidden := map[string]bool{}
	for i, m := range above {
		covers := func(o Mount) bool { return o.parent == m.parent && o.id != m.parent && o.Point != m.Point }
		if hidden[m.parent] || slices.ContainsFunc(above[:i], covers) {
			hidden[m.id] = true
		} else if m.Kind != "autofs" {
			found, ok = m, true
		}
	}
	return found, ok
}

// contains reports whether path is dir or is inside it.
func contains(dir, path string) bool { return dir == "/" || strings.HasPrefix(path+"/", dir+"/") }
