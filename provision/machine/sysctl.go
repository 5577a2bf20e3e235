package machine

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote"
)

// Sysctl is a kernel setting. It is applied immediately, unless the kernel does not have it or the machine is a
// container with a shared kernel.
type Sysctl struct {
	// Key is either a sysctl name, which weir also persists in a sysctl.d file, or a path under /sys. systemd
	// does not restore values under /sys at boot, so the component must add a unit that does.
	Key   string
	Value string
	// Minimum is true if Value is an integer, and any higher value is kept.
	Minimum bool
}

// SatisfiedBy reports whether the setting needs no change on a machine that has the given value.
func (c Sysctl) SatisfiedBy(value string) bool {
	want := strings.Join(strings.Fields(c.Value), " ")
	if !c.Minimum {
		return value == want
	}
	has, err := strconv.ParseInt(value, 10, 64)
	least, _ := strconv.ParseInt(want, 10, 64)
	return err == nil && has >= least
}

// Path returns the path of the file that persists a component's setting across reboots. Of several files, the last by
// name wins, so a minimum comes before those of the distribution and the administrator.
func (c Sysctl) Path(component string) string {
	if c.Minimum {
		return "/etc/sysctl.d/00-weir-" + component + ".conf"
	}
	return "/etc/sysctl.d/60-weir-" + component + ".conf"
}

func observeSysctls(b *strings.Builder, s State) {
	if len(s.Sysctls) == 0 {
		return
	}
	// Use grep instead of the shell's read builtin, which reads one byte at a time. For these files the kernel
	// returns EOF after the first read.
	files := make([]string, len(s.Sysctls))
	for i, c := range s.Sysctls {
		files[i] = sysctlFile(c.Key)
	}
	fmt.Fprintf(b, "echo @sysctls\ngrep -s '' /dev/null %s\n", remote.QuoteAll(files...))
}

// sysctlFiles returns the files that restore the kernel settings at boot.
func (s State) sysctlFiles() (files []File) {
	for _, c := range s.Sysctls {
		if belowSys(c.Key) {
			continue
		}
		path := c.Path(s.Component)
		i := slices.IndexFunc(files, func(f File) bool { return f.Path == path })
		if i < 0 {
			i = len(files)
			files = append(files, File{Path: path, Owner: "root", Group: "root", Mode: 0o644})
		}
		files[i].Content += c.Key + " = " + c.Value + "\n"
	}
	return files
}

func belowSys(key string) bool { return strings.HasPrefix(key, "/sys/") }

func sysctlFile(key string) string {
	if belowSys(key) {
		return key
	}
	return "/proc/sys/" + strings.ReplaceAll(key, ".", "/")
}

func readSysctls(s State, a scriptOutput, o *Observed) error {
	for _, c := range s.Sysctls {
		for _, line := range a["sysctls"] {
			value, ok := strings.CutPrefix(line, sysctlFile(c.Key)+":")
			if !ok {
				continue
			}
			if value = chosen(strings.Join(strings.Fields(value), " ")); len(value) <= nameLimit {
				o.Sysctls[c.Key] = value
			}
		}
	}
	return nil
}

func (d *differ) sysctls() {
	if d.is.Facts.Container {
		return // the kernel belongs to the host; the file is still written for reference
	}
	for _, c := range d.want.Sysctls {
		if is, ok := d.is.Sysctls[c.Key]; ok && !c.SatisfiedBy(is) {
			d.add(Step{Phase: Stage, Action: Change, Kind: "sysctl", Target: c.Key, Detail: is + " -> " + c.Value, sysctl: &c})
		}
	}
}

func (d *drift) sysctls() {
	if d.is.Facts.Container {
		return
	}
	for _, c := range d.want.Sysctls {
		if is, ok := d.is.Sysctls[c.Key]; ok && !c.SatisfiedBy(is) {
			d.add("sysctl", c.Key, is, c.Value)
		}
	}
}
