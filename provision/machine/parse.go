package machine

import (
	"errors"
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote/reply"
)

// scriptOutput holds the lines printed by the observe script, keyed by section.
type scriptOutput map[string][]string

// parseObserved parses the output of ObserveScript(s). The output is untrusted: only the requested paths, units
// and keys are accepted, numbers are validated, and a missing end marker is reported as truncation.
func parseObserved(s State, out []byte) (Observed, error) {
	a, err := sections(out)
	if err != nil {
		return Observed{}, err
	}
	o := Observed{
		Manifests: map[string]Manifest{}, Damaged: map[string]Damage{}, Packages: map[string]string{}, Users: map[string]bool{},
		Directories: map[string]Entry{}, Files: map[string]ObservedFile{}, Releases: map[string]ObservedRelease{},
		Links: map[string]string{}, InUse: map[string]string{}, Services: map[string]ObservedService{}, Sysctls: map[string]string{},
		PortHolders: map[int]string{}, Free: map[string]int64{},
	}
	steps := []func(State, scriptOutput, *Observed) error{
		readFacts, readManifests, readPackages, readUsers, readPaths, readContents,
		readLinks, readUnmanaged, readReleases, readServices, readDropIns, readOutdated, readRecentStarts, readListeners, readServers, readSysctls, readSpace, readMounts, readReserve, readJava,
	}
	for _, read := range steps {
		if err := read(s, a, &o); err != nil {
			return Observed{}, err
		}
	}
	return o, nil
}

func sections(out []byte) (scriptOutput, error) {
	lines, err := reply.Lines(out, "@end")
	if err != nil {
		return nil, err
	}
	a := scriptOutput{}
	var name string
	for _, line := range lines {
		if strings.HasPrefix(line, "@") {
			name = line[1:]
			a[name] = []string{}
			continue
		}
		if name != "" {
			a[name] = append(a[name], line)
		}
	}
	return a, nil
}

// rows splits a section's lines at tabs and drops lines with fewer than n fields.
func (a scriptOutput) rows(section string, n int) [][]string {
	var rows [][]string
	for _, line := range a[section] {
		if f := reply.Fields(line); len(f) >= n {
			rows = append(rows, f)
		}
	}
	return rows
}

func readFacts(_ State, a scriptOutput, o *Observed) error {
	var like, managers []string
	for _, f := range a.rows("facts", 2) {
		v := reply.Clip(strings.Trim(f[1], `"'`))
		switch f[0] {
		case "ID":
			o.Facts.OS = v
		case "ID_LIKE":
			like = strings.Fields(v)
		case "VERSION_ID":
			o.Facts.OSVersion = v
		case "arch":
			o.Facts.Architecture = goArch(v)
		case "systemd":
			o.Facts.Systemd = true
		case "container":
			o.Facts.Container = true
		case "packages":
			managers = append(managers, v)
		case "memory":
			kb, err := strconv.ParseInt(v, 10, 40)
			if err != nil {
				return fmt.Errorf("invalid memory size %q: expected a number of kB", v)
			}
			o.Facts.MemoryBytes = kb << 10
		case "clock":
			sec, err := strconv.ParseInt(v, 10, 64)
			if err != nil {
				return fmt.Errorf("invalid clock value %q: expected a number of seconds", v)
			}
			o.Facts.Clock = time.Unix(sec, 0)
		case "uptime":
			sec, err := strconv.ParseInt(v, 10, 32)
			if err != nil {
				return fmt.Errorf("invalid uptime %q: expected a number of seconds", v)
			}
			o.Facts.Uptime = time.Duration(sec) * time.Second
		}
	}
	o.Facts.PackageManager = managerOf(append([]string{o.Facts.OS}, like...), managers)
	return nil
}

// goArch converts the output of uname -m to a GOARCH value.
func goArch(uname string) string {
	switch uname {
	case "x86_64":
		return "amd64"
	case "aarch64":
		return "arm64"
	}
	return uname
}

// manifests returns the content of each manifest, keyed by file name. In the output, each manifest starts with
// its path, followed by its lines indented with a tab.
func (a scriptOutput) manifests() map[string]string {
	texts := map[string]string{}
	name, separator := "", ""
	for _, line := range a["manifests"] {
		text, ok := strings.CutPrefix(line, "\t")
		switch {
		case ok:
			texts[name] += separator + text
			separator = "\n"
		case line != "":
			name, separator = path.Base(line), ""
			texts[name] = ""
		}
	}
	return texts
}

func readManifests(_ State, a scriptOutput, o *Observed) error {
	for name, text := range a.manifests() {
		component, ok := strings.CutSuffix(name, ".json")
		if !ok || !namePattern.MatchString(component) {
			continue
		}
		m, damage := parseManifest(component, []byte(text))
		if damage != nil {
			o.Damaged[component] = *damage
			continue
		}
		o.Manifests[component] = m
	}
	return nil
}

// sums parses the output of sha256sum into a map from path to digest.
func (a scriptOutput) sums() map[string]string {
	sums := map[string]string{}
	for _, line := range a["sums"] {
		line = strings.TrimPrefix(line, `\`)
		if len(line) > 66 && digestPattern.MatchString(line[:64]) {
			sums[strings.ReplaceAll(line[66:], `\\`, `\`)] = line[:64]
		}
	}
	return sums
}

// chosen returns the active value of a kernel setting. Some files under /sys list all possible values, with the
// active one in brackets.
func chosen(value string) string {
	if _, rest, ok := strings.Cut(value, "["); ok {
		value, _, _ = strings.Cut(rest, "]")
	}
	return value
}

func readSpace(_ State, a scriptOutput, o *Observed) error {
	for _, f := range a.rows("absent", 1) {
		o.MissingFiles = append(o.MissingFiles, f[0])
	}
	free := map[string]int64{}
	for _, f := range a.rows("space", 3) {
		blocks, err := strconv.ParseInt(f[1], 10, 50)
		size, sizeErr := strconv.ParseInt(f[2], 10, 32)
		if err := errors.Join(err, sizeErr); err != nil || blocks < 0 || size < 1 || blocks > math.MaxInt64/size {
			return fmt.Errorf("invalid free space (%q blocks of %q bytes) reported for %q", f[1], f[2], f[0])
		}
		free[f[0]] = blocks * size
	}
	for _, f := range a.rows("places", 2) {
		if bytes, ok := free[f[1]]; ok {
			o.Free[f[0]] = bytes
		}
	}
	return nil
}
