package machine

import (
	"fmt"
	"strings"

	"weir/provision/remote"
)

// Sysctl is a kernel setting. It is set at once, unless the kernel has no such
// setting or is a container's, which is shared.
type Sysctl struct {
	// Key is sysctl's, and a file of ours makes the value last. Or it is the path
	// of a file below /sys, which nothing of systemd's sets at boot: the component
	// adds a unit that does.
	Key   string
	Value string
}

func observeSysctls(b *strings.Builder, s State) {
	if len(s.Sysctls) == 0 {
		return
	}
	// Not by the shell's read: it takes a byte at a time, and the kernel answers such a
	// file's first byte and then the end.
	files := make([]string, len(s.Sysctls))
	for i, c := range s.Sysctls {
		files[i] = sysctlFile(c.Key)
	}
	fmt.Fprintf(b, "echo @sysctls\ngrep -s '' /dev/null %s\n", remote.QuoteAll(files...))
}

// SysctlPath is the file that makes the component's kernel settings last over a reboot.
func (s State) SysctlPath() string { return "/etc/sysctl.d/60-weir-" + s.Component + ".conf" }

// sysctlFile returns the file that sets the kernel parameters again at boot, and whether
// there are any for it.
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
		return // the kernel is shared and not ours to set; the file is kept for the record
	}
	for _, c := range d.want.Sysctls {
		if is, ok := d.is.Sysctls[c.Key]; ok && is != strings.Join(strings.Fields(c.Value), " ") {
			d.add(Step{Phase: Stage, Action: Change, Kind: "sysctl", Target: c.Key, Detail: is + " to " + c.Value, sysctl: &c})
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
