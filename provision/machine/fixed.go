package machine

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/properties"
)

// Fixed is a setting by which servers find each other, or what they keep. Restarted
// with another value, one machine at a time, they would look for the others where
// those are not yet, or begin without their data.
type Fixed struct {
	// Key is the name of the setting in messages, "zookeeper.clientPort".
	Key string
	// Setting is its key in the properties file; one that ends with a full stop is
	// the beginning of several.
	Setting string
	// Part is a regular expression whose first group is what counts of a value;
	// empty is all of it, and a setting that is not there is an empty one.
	Part string
	// Common says that one part that stays is enough, as of a list of addresses.
	Common bool
	// Both says that a setting which is only there before or after the change does not count.
	Both bool
	// Running and Stopped say whether it is fixed while the service runs, and while
	// it does not.
	Running, Stopped bool
	// Never says that the value must not be changed even on a single machine, to repair it.
	// No other move is reported then: its advice to stop the servers would lose data.
	Never bool
	// Next says what to do instead.
	Next string
}

// Move is a fixed setting that a machine would be given another value of.
type Move struct {
	Fixed
	From, To string
}

// Moves returns the fixed settings that a change of the machine would move. A file shows
// the settings of a running process only where it was not written since the process
// started.
func Moves(want State, is Observed) []Move {
	all := versions(want, is)
	for _, f := range want.Files {
		if len(f.Fixed) == 0 {
			continue
		}
		to, err := properties.Parse(f.Content)
		if err != nil {
			continue
		}
		from, manual, running := is.settings(want, f)
		for _, x := range f.Fixed {
			if manual && (x.Common || len(x.parts(to[x.Setting])) == 0 && !strings.HasSuffix(x.Setting, ".")) {
				continue // who started it may have named the one on the same machine, or said it by another key: port, not listeners
			}
			if running && x.Running || !running && x.Stopped {
				all = append(all, x.moves(from, to)...)
			}
		}
	}
	return all
}

// Fixes says that a service runs there by a fixed setting: others say nothing of it.
func (o Observed) Fixes(want State, key string) bool {
	var by []string // the paths of what has it
	for _, r := range want.Releases {
		if r.Fixed.Key == key {
			by = append(by, r.Link())
		}
	}
	for _, f := range want.Files {
		if slices.ContainsFunc(f.Fixed, func(x Fixed) bool { return x.Key == key }) {
			by = append(by, f.Path)
		}
	}
	return slices.ContainsFunc(want.Services, func(v Service) bool {
		return o.Services[v.Unit].Up() && slices.ContainsFunc(v.Watches, func(path string) bool { return slices.Contains(by, path) })
	})
}

// versions returns the releases that would be replaced by a version that does not accept
// the data of the installed one.
func versions(want State, is Observed) []Move {
	var all []Move
	for _, r := range want.Releases {
		was, ok := strings.CutPrefix(path.Base(is.Links[r.Link()]), r.Name+"-")
		was, _, _ = cutLast(was, "-")
		if _, installed := is.Manifests[want.Component]; ok && installed && r.Fixed.Key != "" && was != r.Version && !slices.Contains(r.Accepts, was) {
			all = append(all, Move{r.Fixed, was, r.Version})
		}
	}
	return all
}

// settings returns the settings that the file's service runs with, or ran with last, or
// those of a server started by hand whose place the service takes. It returns none where
// there was no such service, or where its settings are not known.
func (o Observed) settings(want State, f File) (settings map[string]string, manual, running bool) {
	for _, v := range want.Services {
		if !slices.Contains(v.Watches, f.Path) {
			continue
		}
		for _, j := range o.Displaced(v) {
			if settings, err := j.Settings(); err == nil && path.Ext(f.Path) == ".properties" {
				for _, key := range v.Takeover.Keys { // it was found by them, however they are written
					delete(settings, key)
				}
				return settings, true, true
			}
		}
		is := o.Services[v.Unit]
		running = is.Up()
		if running && slices.Contains(is.Outdated, f.Path) {
			return nil, false, running
		}
	}
	if _, installed := o.Manifests[want.Component]; !installed || !o.Files[f.Path].Known {
		return nil, false, running
	}
	settings, _ = properties.Parse(o.Files[f.Path].Content)
	return settings, false, running
}

// moves are the values that would become others; none where those of before are
// not known.
func (x Fixed) moves(from, to map[string]string) []Move {
	if from == nil {
		return nil
	}
	for _, key := range x.keys(to) {
		a, b := x.parts(from[key]), x.parts(to[key])
		_, was := from[key]
		if x.Both && (len(a) == 0 || len(b) == 0) {
			continue
		}
		common := slices.ContainsFunc(a, func(p string) bool { return slices.Contains(b, p) })
		if !slices.Equal(a, b) && !(x.Common && common) && (was || x.Part == "") {
			return []Move{{x, strings.Join(a, ","), strings.Join(b, ",")}}
		}
	}
	return nil
}

// keys returns the keys of settings to which x applies.
func (x Fixed) keys(settings map[string]string) []string {
	if !strings.HasSuffix(x.Setting, ".") {
		return []string{x.Setting}
	}
	keys := slices.Sorted(maps.Keys(settings))
	return slices.DeleteFunc(keys, func(k string) bool { return !strings.HasPrefix(k, x.Setting) })
}

// parts returns the parts of a value that x.Part selects.
func (x Fixed) parts(value string) []string {
	var all []string
	for _, found := range regexp.MustCompile(cmp.Or(x.Part, "(.+)")).FindAllStringSubmatch(value, -1) {
		all = append(all, found[1])
	}
	return all
}

// FixedUser returns the Fixed for the user that runs a component: its directories are given
// to another user only while nothing writes there.
func FixedUser(component, next string) Fixed {
	return Fixed{Key: component + ".user", Setting: "User", Running: true, Next: next}
}

// OtherVersion says what to do where a version cannot use the data of another one.
const OtherVersion = "set it back; ops version --kafka lists what a running cluster can go to, and any other version is a cluster of its own, to which the topics are copied"
