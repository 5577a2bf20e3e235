package host

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/machine"
	"weir/provision/problem"
	"weir/testenv/golden"
)

// keepAll leaves every setting unchanged.
var keepAll = OS{OpenFiles: Keep, MaxMapCount: Keep, Swappiness: Keep, TransparentHugePages: Keep}

// managedSettings lists the files, sysctls and services that s manages.
func managedSettings(s machine.State) []string {
	var all []string
	for _, f := range s.AllFiles() {
		all = append(all, f.Path)
	}
	for _, c := range s.Sysctls {
		all = append(all, c.Key+"="+c.Value)
	}
	for _, v := range s.Services {
		all = append(all, v.Unit)
	}
	return all
}

// A file that sorts before the distribution's lets a higher value win at boot.
func TestState_OnlyDefaultMapCountIsMinimum(t *testing.T) {
	for value, want := range map[string]string{"": "00-", "262144": "00-", "131072": "60-", "2000000": "60-"} {
		sysctls := OS{MaxMapCount: value}.Sysctls()
		c := sysctls[slices.IndexFunc(sysctls, func(c machine.Sysctl) bool { return c.Key == maxMapCount })]
		if !strings.Contains(c.Path(Component), want) || c.SatisfiedBy("1048576") != (want == "00-") || c.SatisfiedBy("65530") {
			t.Errorf("maxMapCount %q: got %+v in %s, want the file %s", value, c, c.Path(Component), want)
		}
	}
}

func TestState_KeepSkipsSetting(t *testing.T) {
	all := []string{
		"/etc/security/limits.d/60-weir.conf", "/etc/systemd/system/weir-hugepages.service", "/etc/needrestart/conf.d/weir.conf",
		"/etc/sysctl.d/00-weir-host.conf", "/etc/sysctl.d/60-weir-host.conf",
		"/sys/kernel/mm/transparent_hugepage/enabled=madvise", "vm.max_map_count=262144", "vm.swappiness=1", "weir-hugepages.service",
	}
	without := func(parts ...string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(s string) bool {
			return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s, part) })
		})
	}
	for _, c := range []struct {
		name string
		os   OS
		want []string
	}{
		{"the defaults set everything", OS{}, all},
		{"open files", OS{OpenFiles: Keep}, without("limits.d")},
		{"memory maps", OS{MaxMapCount: Keep}, without("max_map_count", "00-weir")},
		{"swapping", OS{Swappiness: Keep}, without("swappiness", "60-weir-host")},
		{"huge pages, with the unit that sets them at boot", OS{TransparentHugePages: Keep}, without("hugepage")},
		{"both sysctls, leaving no empty file", OS{MaxMapCount: Keep, Swappiness: Keep}, without("max_map_count", "swappiness", "sysctl.d")},
		{"everything", keepAll, []string{"/etc/needrestart/conf.d/weir.conf"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := State(Spec{Cluster: "test", OS: c.os})
			if got := managedSettings(s); !slices.Equal(got, c.want) {
				t.Errorf("got\n %q\nwant\n %q", got, c.want)
			}
			if err := s.Validate(); err != nil {
				t.Errorf("the state cannot be applied: %v", err)
			}
		})
	}
}

func TestState_GoldenFiles(t *testing.T) {
	for _, f := range State(Spec{Cluster: "test", OS: OS{Swappiness: "10", TransparentHugePages: "never"}}).AllFiles() {
		golden.Compare(t, f.Path[strings.LastIndex(f.Path, "/")+1:], f.Content)
	}
}

func TestState_InstallsJavaIfRequested(t *testing.T) {
	for java, want := range map[bool][]machine.Package{true: {{Name: JavaPackage, Provides: "java"}}, false: nil} {
		if got := State(Spec{Cluster: "test", Java: java}).Packages; !slices.Equal(got, want) {
			t.Errorf("Java %v: got packages %+v, want %+v", java, got, want)
		}
	}
}

func TestValidate_ReportsAllInvalidSettings(t *testing.T) {
	for _, c := range []struct {
		name string
		os   OS
		want []string
	}{
		{"the defaults", OS{}, nil},
		{"keep everywhere", keepAll, nil},
		{"the bounds", OS{OpenFiles: "1024", MaxMapCount: "65530", Swappiness: "0", TransparentHugePages: "always"}, nil},
		{"non-canonical number", OS{Swappiness: "01"}, []string{
			`os.swappiness: invalid value "01"; must be an integer between 0 and 100, or "keep" to leave the machine's setting unchanged`,
		}},
		{"non-numeric and out-of-range values", OS{OpenFiles: "many", MaxMapCount: "65529", Swappiness: "101", TransparentHugePages: "on"}, []string{
			`os.openFiles: invalid value "many"; must be an integer between 1024 and 1048576, or "keep" to leave the machine's setting unchanged`,
			`os.maxMapCount: invalid value "65529"; must be an integer between 65530 and 2147483647, or "keep" to leave the machine's setting unchanged`,
			`os.swappiness: invalid value "101"; must be an integer between 0 and 100, or "keep" to leave the machine's setting unchanged`,
			`os.transparentHugePages: invalid value "on"; must be one of always, madvise, never, keep`,
		}},
		{"shell and sysctl injection", OS{Swappiness: "1\nkernel.panic = 1", TransparentHugePages: "never'; reboot"}, []string{
			`os.swappiness: invalid value "1\nkernel.panic = 1"; must be an integer between 0 and 100, or "keep" to leave the machine's setting unchanged`,
			`os.transparentHugePages: invalid value "never'; reboot"; must be one of always, madvise, never, keep`,
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var problems problem.List
			c.os.Validate("os", &problems)
			var got []string
			for _, p := range problems {
				got = append(got, p.String())
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got\n %q\nwant\n %q", got, c.want)
			}
		})
	}
}
