package machine

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/machine/memo"
	"weir/provision/machine/properties"
)

// Fixed is a setting that cannot be changed with a rolling restart, because it determines how servers find each
// other or where their data is. A server restarted with a new value would fail to reach the servers that have
// not changed yet, or would start without its data.
type Fixed struct {
	// Key is the name of the setting in messages, such as "zookeeper.clientPort".
	Key string
	// Setting is the key in the properties file. A value that ends with a dot matches all keys with that
	// prefix.
	Setting string
	// Part is a regular expression whose first group selects the parts of the value to compare. If it is empty,
	// the whole value is compared and a missing setting counts as an empty value.
	Part string
	// Common allows a change as long as at least one part stays the same, as in a list of addresses.
	Common bool
	// Both ignores the setting unless it is present both before and after the change.
	Both bool
	// Running and Stopped specify whether the setting is fixed while the service is running and while it is
	// stopped.
	Running, Stopped bool
	// Never forbids changing the value even on a single machine as a repair. If it is violated, no other Move
	// is reported, because following their advice to stop the servers would lose data.
	Never bool
	// Next tells the user what to do instead.
	Next string
}

// Move is a change to a fixed setting on one machine.
type Move struct {
	Fixed
	From, To string
}

// Moves returns the fixed settings that applying want would change. A file is taken to reflect the settings of
// a running process only if it has not been modified since the process started.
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
				continue // a manually started server may list only the local peer, or use another key, such as port instead of listeners
			}
			if running && x.Running || !running && x.Stopped {
				all = append(all, x.moves(from, to)...)
			}
		}
	}
	return all
}

// Fixes reports whether the machine runs a service that uses the fixed setting key. Machines without such a
// service are irrelevant for that setting.
func (o Observed) Fixes(want State, key string) bool {
	var by []string // paths of the files and releases that define the setting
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

// versions returns a Move for each release whose new version cannot use the data written by the installed
// version.
func versions(want State, is Observed) []Move {
	var all []Move
	for _, r := range want.Releases {
		was, ok := strings.CutPrefix(path.Base(is.Links[r.Link()]), r.Name+"-")
		was, _, _ = strings.CutLast(was, "-")
		if _, installed := is.Manifests[want.Component]; ok && installed && r.Fixed.Key != "" && was != r.Version && !slices.Contains(r.Accepts, Series(was)) {
			all = append(all, Move{r.Fixed, was, r.Version})
		}
	}
	return all
}

// settings returns the settings that the service watching f is running with or last ran with. If the service is
// adopting a manually started server, it returns that server's settings. It returns nil if there is no such
// service or its settings are unknown.
func (o Observed) settings(want State, f File) (settings map[string]string, manual, running bool) {
	for _, v := range want.Services {
		if !slices.Contains(v.Watches, f.Path) {
			continue
		}
		for _, j := range o.Displaced(v) {
			if settings, err := j.Settings(); err == nil && path.Ext(f.Path) == ".properties" {
				for _, key := range v.Takeover.Keys { // the server was matched by these keys, so differences in spelling do not matter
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

// moves returns a Move if the setting differs between from and to. It returns nil if the old settings are
// unknown.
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

// keys returns the keys in settings that x applies to.
func (x Fixed) keys(settings map[string]string) []string {
	if !strings.HasSuffix(x.Setting, ".") {
		return []string{x.Setting}
	}
	keys := slices.Sorted(maps.Keys(settings))
	return slices.DeleteFunc(keys, func(k string) bool { return !strings.HasPrefix(k, x.Setting) })
}

var partPattern = memo.Of(regexp.MustCompile)

// parts returns the parts of a value that x.Part selects.
func (x Fixed) parts(value string) []string {
	var all []string
	for _, found := range partPattern(cmp.Or(x.Part, "(.+)")).FindAllStringSubmatch(value, -1) {
		all = append(all, found[1])
	}
	return all
}

// FixedUser returns the Fixed for the user that runs a component. Its directories can be transferred to another
// user only while nothing is writing to them.
func FixedUser(component, next string) Fixed {
	return Fixed{Key: component + ".user", Setting: "User", Running: true, Next: next}
}

// OtherVersion is the advice for a version that cannot use the installed version's data.
const OtherVersion = "revert the version, or create a new cluster with it and mirror the topics (docs/mirrors.md); to list the supported upgrade paths, run `ops version --kafka`"
