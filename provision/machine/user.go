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
			d.add(Step{Phase: Stage, Action: Create, Kind: "user", Target: u.Name, Detail: "home " + u.Home, user: &u})
		}
	}
}

// Former holds the owner, group and mode that a data directory had before a service took it
// over. A removal that leaves the data restores them.
type Former struct {
	Path  string      `json:"path"`
	Owner string      `json:"owner"`
	Group string      `json:"group"`
	Mode  fs.FileMode `json:"mode"`
}

// allBits has all bits of a mode that stat prints.
const allBits fs.FileMode = 0o7777

// nameless is the name that stat prints for an owner whose number has no name.
const unknownOwner = "UNKNOWN"

// check accepts what weir has written.
func (f Former) check() error {
	if f.Owner == "" || f.Group == "" || f.Mode > allBits {
		return errors.New("names no former owner of " + f.Path)
	}
	return checkPath(f.Path)
}

// joined are the former owners of both lists, by path. One in now holds: it was
// seen later.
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

// formers are the owners of the data that services are about to take over.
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

// giveBack hands data that was taken over to who had it before.
func (d *differ) giveBack() {
	for _, f := range d.old.Formers {
		is, ok := d.is.Directories[f.Path]
		if diff := ownerDiff(is, f.Owner, f.Group, f.Mode); ok && is.Kind == "directory" && diff != "" {
			d.add(Step{Phase: Switch, Action: Change, Kind: "data", Target: f.Path, former: &f, Detail: "back from " + diff + ", with all it holds"})
		}
	}
}

func (f Former) command() string {
	return "give_back " + remote.QuoteAll(f.Path, f.Owner, f.Group, octal(f.Mode))
}
