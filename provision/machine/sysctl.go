package machine

import (
	"fmt"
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

// SysctlPath returns the path of the file that persists the component's kernel settings across reboots.
func (s State) SysctlPath() string { return "/etc/sysctl.d/60-weir-" + s.Component + ".conf" }

// sysctlFile returns the file that restores the kernel settings at boot, and whether there are any settings to
// put in it.
func (s State) sysctlFile() (File, bool) {
	var b strings.Builder
	for _, c := range s.Sysctls {
		if !belowSys(c.Key) {
			fmt.Fprintf(&b, "%s = %s\n", c.Key, c.Value)
		}
	}
	return File{Path: s.SysctlPath(), Owner: "root", Group: "root", Mode: 0o644, Content: b.String()}, b.Len() > 0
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
		if is, ok := d.is.Sysctls[c.Key]; ok && is != strings.Join(strings.Fields(c.Value), " ") {
			d.add(Step{Phase: Stage, Action: Change, Kind: "sysctl", Target: c.Key, Detail: is + " -> " + c.Value, sysctl: &c})
		}
	}
}

func (d *drift) sysctls() {
	if d.is.Facts.Container {
		return
	}
	for _, c := range d.want.Sysctls {
		if is, ok := d.is.Sysctls[c.Key]; ok && is != strings.Join(strings.Fields(c.Value), " ") {
			d.add("sysctl", c.Key, is, c.Value)
		}
	}
}
