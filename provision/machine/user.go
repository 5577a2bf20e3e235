package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"weir/provision/remote"
)

// User is a system user with a group of the same name and no login shell.
type User struct {
	Name string
	Home string
}

func observeUsers(b *strings.Builder, s State) {
	if len(s.Users) == 0 {
		return
	}
	names := make([]string, len(s.Users))
	for i, u := range s.Users {
		names[i] = u.Name
	}
	fmt.Fprintf(b, "echo @users\ngetent passwd %s\n", remote.QuoteAll(names...))
}

func readUsers(s State, a scriptOutput, o *Observed) error {
	for _, line := range a["users"] {
		name, _, _ := strings.Cut(line, ":")
		if slices.ContainsFunc(s.Users, func(u User) bool { return u.Name == name }) {
			o.Users[name] = true
		}
	}
	return nil
}

func (d *differ) users() {
	for _, u := range d.want.Users {
		if !d.is.Users[u.Name] {
			d.add(Step{Phase: Stage, Action: Create, Kind: "user", Target: u.Name, Detail: "home directory " + u.Home, user: &u})
		}
	}
}

// Former records the owner, group and mode that a data directory had before a service adopted it. They are
// restored if the component is removed and its data is kept.
type Former struct {
	Path  string      `json:"path"`
	Owner string      `json:"owner"`
	Group string      `json:"group"`
	Mode  fs.FileMode `json:"mode"`
}

// allBits is the mask of all mode bits that stat prints.
const allBits fs.FileMode = 0o7777

// unknownOwner is what stat prints for a UID or GID that has no name.
const unknownOwner = "UNKNOWN"

// check returns an error if f is not a value that weir could have written.
func (f Former) check() error {
	if f.Owner == "" || f.Group == "" || f.Mode > allBits {
		return errors.New("has no valid previous owner for " + f.Path)
	}
	return checkPath(f.Path)
}

// mergeFormers merges two lists of previous owners and sorts the result by path. Entries in now take
// precedence, because they are more recent.
func mergeFormers(old, now []Former) []Former {
	all := slices.Clone(now)
	for _, f := range old {
		if !slices.ContainsFunc(now, func(n Former) bool { return n.Path == f.Path }) {
			all = append(all, f)
		}
	}
	slices.SortFunc(all, func(a, b Former) int { return strings.Compare(a.Path, b.Path) })
	return all
}

// formers returns the current owners of the data directories that are about to be adopted.
func (d *differ) formers() []Former {
	var all []Former
	for _, dir := range d.want.Directories {
		e, ok := d.is.Directories[dir.Path]
		if ok && d.handsOver(dir, e) && e.Owner != dir.Owner && e.Owner != unknownOwner && e.Group != unknownOwner {
			all = append(all, Former{Path: dir.Path, Owner: e.Owner, Group: e.Group, Mode: e.Mode})
		}
	}
	return all
}

// giveBack returns adopted data directories to their previous owners.
func (d *differ) giveBack() {
	for _, f := range d.old.Formers {
		is, ok := d.is.Directories[f.Path]
		if diff := ownerDiff(is, f.Owner, f.Group, f.Mode); ok && is.Kind == "directory" && diff != "" {
			d.add(Step{Phase: Switch, Action: Change, Kind: "data", Target: f.Path, former: &f, Detail: "restore previous owner: " + diff + ", recursively"})
		}
	}
}

func (f Former) command() string {
	return "give_back " + remote.QuoteAll(f.Path, f.Owner, f.Group, octal(f.Mode))
}
