package preflight

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/reply"
)

// bootFile is a file that systemd-sysctl reads at boot. sysctl.d(5): files are read in
// the order of their names, whatever directory they are in; of those with the same name
// only the first directory's is; the last value that is read holds. Debian, Ubuntu and
// Red Hat link one to /etc/sysctl.conf, which otherwise only procps' own sysctl reads,
// when somebody types it.
type bootFile struct {
	path string
	// is is the file itself, where the path is a link.
	target string
	sets   []bootSetting
}

// bootSetting is a line that gives a key a value.
type bootSetting struct {
	file       string
	line       int
	key, value string
}

// bootKeys matches lines that set one of the state's kernel settings; empty where
// there are none that a file of ours keeps.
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

// readBoot takes a file, and one of its lines as grep -n shows it, which may be empty.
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

// overruled finds the line that has the next boot give a setting another value than
// weir's file does.
func (s observation) overriddenAtBoot(c machine.Sysctl) (last bootSetting, ok bool) {
	files := map[string]bootFile{} // by name, as the first directory has it
	for _, f := range s.probe.boot {
		if _, masked := files[path.Base(f.path)]; !masked {
			files[path.Base(f.path)] = f
		}
	}
	for _, name := range sortedKeys(files) {
		if name <= path.Base(s.combinedState().SysctlPath()) {
			continue
		}
		for _, set := range files[name].sets {
			if set.key == c.Key {
				last = set
			}
		}
	}
	return last, last.key != "" && last.value != strings.Join(strings.Fields(c.Value), " ")
}
