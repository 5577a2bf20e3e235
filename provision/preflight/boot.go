package preflight

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/remote/reply"
)

// bootFile is a file that systemd-sysctl reads at boot. According to sysctl.d(5), files are read in name order
// regardless of directory, only the first of several files with the same name is used, and the last value wins.
// Debian, Ubuntu and Red Hat include a symlink to /etc/sysctl.conf, which is otherwise read only when procps's
// sysctl is run manually.
type bootFile struct {
	path string
	// target is the resolved path if path is a symlink, and path otherwise.
	target string
	sets   []bootSetting
}

// bootSetting is a line that assigns a value to a key.
type bootSetting struct {
	file       string
	line       int
	key, value string
}

// bootKeys returns a regular expression that matches lines assigning any of the state's sysctls. It returns ""
// if the state has none that are persisted in a sysctl.d file.
func bootKeys(s machine.State) string {
	var keys []string
	for _, c := range s.Sysctls {
		if !path.IsAbs(c.Key) {
			keys = append(keys, strings.ReplaceAll(regexp.QuoteMeta(c.Key), `\.`, "[./]"))
		}
	}
	if len(keys) == 0 {
		return ""
	}
	return `^[[:space:]]*-?/?(` + strings.Join(keys, "|") + `)[[:space:]]*=`
}

// readBoot records a file and, unless text is empty, one of its lines in grep -n format.
func (a *probeResult) readBoot(name, target, text string) {
	i := slices.IndexFunc(a.boot, func(f bootFile) bool { return f.path == name })
	if i < 0 {
		a.boot = append(a.boot, bootFile{path: name, target: reply.Clip(target)})
		i = len(a.boot) - 1
	}
	number, setting, _ := strings.Cut(text, ":")
	line, err := strconv.Atoi(number)
	key, value, ok := strings.Cut(setting, "=")
	if err != nil || !ok {
		return
	}
	key = strings.TrimPrefix(strings.TrimPrefix(strings.TrimSpace(key), "-"), "/")
	a.boot[i].sets = append(a.boot[i].sets, bootSetting{
		file: a.boot[i].target, line: line, key: strings.ReplaceAll(key, "/", "."), value: reply.Clip(strings.Join(strings.Fields(value), " ")),
	})
}

// overriddenAtBoot returns the line that will override weir's value for c at the next boot, if there is one.
func (s observation) overriddenAtBoot(c machine.Sysctl) (last bootSetting, ok bool) {
	files := map[string]bootFile{} // keyed by base name; the first directory wins
	for _, f := range s.probe.boot {
		if _, masked := files[path.Base(f.path)]; !masked {
			files[path.Base(f.path)] = f
		}
	}
	for _, name := range sortedKeys(files) {
		if name <= path.Base(c.Path(s.combinedState().Component)) {
			continue
		}
		for _, set := range files[name].sets {
			if set.key == c.Key {
				last = set
			}
		}
	}
	return last, last.key != "" && !c.SatisfiedBy(last.value)
}
