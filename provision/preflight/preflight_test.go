package preflight

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/host"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/remote"
)

const dataDir, tempDir = "/srv/kafka", "/var/lib/weir/tmp/kafka"

// broker returns a subject with the states of a host and a broker.
func broker(name, address string, others ...string) Subject {
	var reach []string
	for _, o := range others {
		reach = append(reach, o+":9092")
	}
	return Subject{
		Host: remote.Host{Name: name, Address: address}, Address: address,
		States: []machine.State{
			host.State(host.Spec{Cluster: "test", Architecture: "amd64", Java: true}),
			{
				Cluster: "test", Component: "kafka",
				Directories: []machine.Directory{
					{Path: "/etc/weir/kafka", Owner: "root", Group: "root", Mode: 0o755},
					{Path: dataDir, Owner: "weir-kafka", Group: "weir-kafka", Mode: 0o750, Data: true},
					{Path: tempDir, Owner: "weir-kafka", Group: "weir-kafka", Mode: 0o750},
				},
				Services: []machine.Service{{Unit: "weir-kafka.service", Ports: []int{9092}}},
				Requires: machine.Requirements{
					Space: []machine.Space{{Path: dataDir, Bytes: 1 << 30}}, Reach: reach, Programs: []string{"/opt/weir/kafka", tempDir},
					Listen: []string{address}, Heap: 2 << 30, Java: 11, OpenFiles: 100_000,
				},
			},
		},
	}
}

// fit returns the observation of a new machine that passes all checks.
func fit(name, address string, others ...string) observation {
	s := observation{Subject: broker(name, address, others...)}
	s.observed = machine.Observed{
		Facts:    machine.Facts{OS: "debian", OSVersion: "12", Architecture: "amd64", Systemd: true, PackageManager: "apt"},
		Packages: map[string]string{host.JavaPackage: "provided"}, Free: map[string]int64{dataDir: 50 << 30},
		Sysctls: map[string]string{},
	}
	for _, c := range s.combinedState().Sysctls {
		s.observed.Sysctls[c.Key] = c.Value
	}
	s.probe = probeResult{
		memory: 16 << 30, files: 1 << 20, java: "/usr/bin/java", javaVersion: "17.0.13", synchronised: "yes", timekeepers: []string{"chrony.service"},
		addresses: []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr(address)},
		mounts:    rootAndSrv(),
		paths:     map[string]string{}, names: map[string][]netip.Addr{},
	}
	for _, p := range sorted(s.data(), s.programs(), s.written()) {
		s.probe.paths[p] = p
	}
	return s
}

// pair returns two machines that pass all checks, with change applied to the second.
func pair(change func(*observation)) []observation {
	seen := []observation{fit("db-1", "10.0.0.1", "10.0.0.2"), fit("db-2", "10.0.0.2", "10.0.0.1")}
	change(&seen[1])
	return seen
}

// evaluateAll runs all checks on the given observations.
func evaluateAll(seen []observation) Report {
	var r Report
	for _, c := range checks {
		result := Result{Name: c.name, Title: c.title, Outcome: OK}
		c.evaluate(seen, &result)
		r.Checks = append(r.Checks, result)
	}
	r.setOutcomes()
	return r
}

func rootAndSrv() (t mount.Table) {
	t.Add("1 0 8:1 / / rw,relatime - ext4 /dev/sda1 rw")
	t.Add("2 1 8:17 / /srv rw,noatime - xfs /dev/sdb1 rw")
	return t
}

// mounted returns a function that adds a mount to an observation.
func mounted(at, kind string, options ...string) func(*observation) {
	return func(s *observation) {
		under, _ := s.probe.mounts.Of(at)
		parent := slices.IndexFunc(s.probe.mounts, func(m mount.Mount) bool { return m.Point == under.Point && m.Kind == under.Kind })
		s.probe.mounts.Add(fmt.Sprintf("%d %d 0:9 / %s %s - %s x defaults", len(s.probe.mounts)+1, parent+1, at, strings.Join(append(options, "nodev"), ","), kind))
	}
}

func TestChecks_AttributeEachFault(t *testing.T) {
	for _, c := range []struct {
		name     string
		change   func(*observation)
		check    string
		severity Severity
		want     string
	}{
		{"no fault at all", func(*observation) {}, "", "", ""},
		{"the machine is down", func(s *observation) {
			s.err = &remote.ConnectError{Machine: "db-2", Address: "10.0.0.2:22", Hint: "is it on?", Err: &remote.UnreachableError{Err: remote.ErrClosed}}
		}, "ssh", Refuse, "unreachable"},
		{"sudo refuses", func(s *observation) {
			s.err = &remote.CommandError{Machine: "db-2", Step: "login", Err: &remote.SudoError{User: "anna", Err: remote.ErrNotInSudoers}}
		}, "ssh", Refuse, "user anna cannot become root: the user is not allowed to use sudo"},
		{"the login shell prints too much", func(s *observation) { s.err = &remote.LimitError{What: "standard output", Limit: 7} }, "ssh", Refuse, "standard output exceeds 7 bytes"},
		{"a port is taken", func(s *observation) {
			s.reasons = []machine.Reason{{Check: machine.CheckPorts, Found: "port 9092 is taken", Expected: "free", Next: "stop it"}}
		}, "ports", Refuse, "port 9092 is taken"},
		{"tools are missing", func(s *observation) { s.probe.missingTools = []string{"bash", "flock"} }, "tools", Refuse, "missing commands: bash, flock"},
		{"Java is too old", func(s *observation) { s.probe.javaVersion = "1.8.0_402" }, "java", Refuse, "/usr/bin/java is Java 1.8.0_402"},
		{"a broker's Java has no compiler", func(s *observation) {
			s.probe.noCompiler = true
			s.States[1].Requires.StartCheck = true
		}, "java", Advise, "/usr/bin/java has no module jdk.compiler"},
		{"nothing needs the compiler", func(s *observation) { s.probe.noCompiler = true }, "", "", ""},
		{"Java is missing and cannot be installed", func(s *observation) {
			s.probe.java, s.installs = "", s.combinedState().Packages
			s.missing = []machine.Reason{machine.Missing(s.installs[0], "apt-get knows none\nE: more")}
		}, "java", Refuse, "cannot install openjdk-17-jre-headless: apt-get knows none"},
		{"Java is missing but can be installed", func(s *observation) { s.probe.java, s.installs = "", s.combinedState().Packages }, "", "", ""},
		{"Java is missing and installation is disabled", func(s *observation) {
			s.probe.java, s.States[0].Packages = "", nil
		}, "java", Refuse, "java was not found on the PATH"},
		{"data on tmpfs", mounted("/srv/kafka", "tmpfs", "rw", "noatime"), "storage", Refuse, "/srv/kafka is on /srv/kafka (tmpfs), which does not persist across reboots"},
		{"data on tmpfs in a container", func(s *observation) {
			s.observed.Facts.Container = true
			mounted("/srv", "tmpfs", "rw")(s)
		}, "storage", Refuse, "does not persist across reboots"},
		{"data on NFS", mounted("/srv", "nfs4", "rw"), "storage", Refuse, "which is a network file system"},
		{"a shared directory on NFS", func(s *observation) {
			s.States[0].Requires.Shared = []string{"/srv/kafka"}
			mounted("/srv/kafka", "nfs4", "rw")(s)
		}, "", "", ""},
		{"data on overlayfs", mounted("/srv", "overlay", "rw"), "storage", Refuse, "which is a layered file system"},
		{"data on overlayfs in a container", func(s *observation) {
			s.observed.Facts.Container = true
			mounted("/srv", "overlay", "rw")(s)
		}, "", "", ""},
		{"a disk is read-only", mounted("/srv", "xfs", "ro", "noatime"), "storage", Refuse, "mounted read-only"},
		{"temporary directory mounted noexec", mounted("/var", "ext4", "rw", "noexec"), "storage", Refuse, tempDir + " is on /var (ext4), which is mounted noexec"},
		{"log directory contains a non-partition directory", func(s *observation) {
			s.States[1].Requires.Logs = []string{"/srv/kafka"}
			s.probe.nonPartitionDirs = map[string][]string{"/srv/kafka": {"lost+found"}}
		}, "storage", Refuse, "/srv/kafka contains directories that prevent the broker from starting: lost+found"},
		{"mounted without noatime", mounted("/srv", "xfs", "rw", "relatime"), "storage", Advise, "which is mounted without noatime"},
		{"the heap is larger than the memory", func(s *observation) { s.probe.memory = 1 << 30 }, "memory", Refuse, "JVM heaps use 2.0 GiB of 1.0 GiB"},
		{"the heap leaves too little page cache", func(s *observation) { s.probe.memory = 3 << 30 }, "memory", Advise, "JVM heaps use 2.0 GiB of 3.0 GiB"},
		{"swap with low swappiness", func(s *observation) { s.probe.swap = 1 << 30 }, "", "", ""},
		{"swap with default swappiness", func(s *observation) {
			s.probe.swap, s.States[0].Sysctls = 1<<30, nil
		}, "memory", Advise, "1.0 GiB of swap"},
		{"a kernel setting is to be set", func(s *observation) { s.observed.Sysctls["vm.swappiness"] = "60" }, "", "", ""},
		{"low open file limit", func(s *observation) { s.probe.files = 4096 }, "limits", Advise, "limited to 4096 open files"},
		{"low open file limit in a container", func(s *observation) { s.probe.files, s.observed.Facts.Container = 4096, true }, "", "", ""},
		{"no time synchronization", func(s *observation) { s.probe.synchronised, s.probe.timekeepers = "no", nil }, "clock", Advise, "no time synchronization service is running"},
		{"a container uses the host's clock", func(s *observation) {
			s.probe.synchronised, s.observed.Facts.Container = "no", true
		}, "", "", ""},
		{"unknown synchronization status", func(s *observation) { s.probe.synchronised = "" }, "", "", ""},
		{"the clock is a second ahead", func(s *observation) {
			s.probe.minOffset, s.probe.maxOffset = 990*time.Millisecond, 1010*time.Millisecond
		}, "clock", Advise, "clock is 1s ahead (+/- 10ms)"},
		{"the clock is an hour behind", func(s *observation) { s.probe.minOffset, s.probe.maxOffset = -time.Hour, -time.Hour }, "clock", Refuse, "clock is 1h0m0s behind"},
		{"a slow response is not clock skew", func(s *observation) { s.probe.minOffset, s.probe.maxOffset = -20*time.Minute, time.Millisecond }, "", "", ""},
		{"hostname resolves to loopback", func(s *observation) {
			s.States[1].Requires.Listen = []string{"db-2"}
			s.probe.names["db-2"] = addresses([]string{"127.0.1.1"})
		}, "names", Refuse, "db-2 resolves to the loopback address 127.0.1.1 on the machine"},
		{"a name is unknown", func(s *observation) { s.States[1].Requires.Reach = []string{"db-1:9092"} }, "names", Refuse, "cannot resolve db-1"},
		{"same host under two names", func(s *observation) { s.probe.addresses = append(s.probe.addresses, netip.MustParseAddr("10.0.0.1")) }, "names", Refuse, "same host as machine db-1: it has both 10.0.0.2 and 10.0.0.1"},
		{"IPv6 listener without IPv6", func(s *observation) { s.States[1].Requires.Listen = []string{"::"} }, "names", Refuse, "IPv6 is disabled, but services are configured to listen on ::"},
		{"listen address is not local", func(s *observation) { s.States[1].Requires.Listen = []string{"10.0.0.9"} }, "names", Refuse, "10.0.0.9 is not one of the machine's addresses (10.0.0.2)"},
		{"listens on all interfaces", func(s *observation) { s.States[1].Requires.Listen = []string{"0.0.0.0"} }, "", "", ""},
		{"a peer is unreachable", func(s *observation) { s.unreachable = []string{"10.0.0.1:9092"} }, "reach", Refuse, "no response from 10.0.0.1:9092"},
		{"a peer of an installed machine is unreachable", func(s *observation) {
			s.unreachable = []string{"10.0.0.1:9092"}
			s.observed.Manifests = map[string]machine.Manifest{"kafka": {Cluster: "test"}}
		}, "reach", Advise, "no response from 10.0.0.1:9092"},
	} {
		t.Run(c.name, func(t *testing.T) {
			report := evaluateAll(pair(c.change))
			var found []string
			for _, result := range report.Checks {
				for _, f := range result.Findings {
					found = append(found, result.Name+" "+f.Machine+" "+string(f.Severity)+": "+f.Found)
					if f.Expected == "" || f.Next == "" {
						t.Errorf("a finding without what was expected or what to do: %+v", f)
					}
				}
			}
			if c.check == "" {
				if len(found) > 0 {
					t.Errorf("got %q, want nothing", found)
				}
				return
			}
			want := c.check + " db-2 " + string(c.severity) + ": "
			if len(found) != 1 || !strings.HasPrefix(found[0], want) || !strings.Contains(found[0], c.want) || strings.Contains(found[0], "\n") {
				t.Errorf("got %q, want one of %s... that says %q", found, want, c.want)
			}
			if report.Fit != (c.severity == Advise) || (report.Err() == nil) != report.Fit {
				t.Errorf("fit %v, error %v", report.Fit, report.Err())
			}
		})
	}
}

func TestCheckClocks_ReportsOnlyOutlier(t *testing.T) {
	for _, c := range []struct {
		name    string
		offsets []time.Duration
		refused []string
		mine    string
	}{
		{"all agree", []time.Duration{0, time.Millisecond, -time.Millisecond}, nil, ""},
		{"one of three", []time.Duration{0, time.Hour, 0}, []string{"b"}, ""},
		{"one of two", []time.Duration{0, -time.Hour}, []string{"b"}, ""},
		{"the only machine", []time.Duration{time.Hour}, []string{"a"}, ""},
		{"this host is behind", []time.Duration{time.Hour, time.Hour + time.Second/4, time.Hour}, nil, "this host's clock is 1h0m0s behind"},
		{"this host is ahead of two machines", []time.Duration{-time.Hour, -time.Hour}, nil, "this host's clock is 1h0m0s ahead"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var seen []observation
			for i, offset := range c.offsets {
				s := fit(string(rune('a'+i)), "10.0.0.1")
				s.probe.minOffset, s.probe.maxOffset = offset-time.Millisecond, offset+time.Millisecond
				seen = append(seen, s)
			}
			var r Result
			checkClocks(seen, &r)
			var refused []string
			for _, f := range r.Findings {
				refused = append(refused, f.Machine)
			}
			if !slices.Equal(refused, c.refused) {
				t.Errorf("got %q, want %q", refused, c.refused)
			}
			note := ""
			for _, n := range r.Evidence {
				if n.Machine == "" {
					note = n.Text
				}
			}
			if !strings.HasPrefix(note, c.mine) || (note == "") != (c.mine == "") {
				t.Errorf("of this computer: got %q, want %q", note, c.mine)
			}
		})
	}
}

func TestCheckMemory_SumsContainerHeaps(t *testing.T) {
	seen := []observation{fit("a", "10.0.0.1"), fit("b", "10.0.0.2")}
	for i := range seen {
		seen[i].Made, seen[i].probe.memory = true, 3<<30
	}
	var r Result
	checkMemory(seen, &r)
	if len(r.Findings) != 2 || r.Findings[0].Severity != Refuse || !strings.Contains(r.Findings[0].Found, "all containers use 4.0 GiB of 3.0 GiB") {
		t.Errorf("got %+v, want both refused, as 4 GiB do not fit into 3", r.Findings)
	}
}

// Paths, ports and heap sizes in the stack file apply to all machines. Changing them for the sake of one
// machine would make the others move their data or restart.
func TestChecks_SuggestMachineLocalFixFirst(t *testing.T) {
	extraDirs := func(names ...string) func(*observation) {
		return func(s *observation) {
			s.States[1].Requires.Logs = []string{"/srv/kafka"}
			s.probe.nonPartitionDirs = map[string][]string{"/srv/kafka": names}
		}
	}
	for _, c := range []struct {
		name   string
		change func(*observation)
		first  string
	}{
		{"lost+found with files", extraDirs("lost+found"), "move them out of the log directory on the machine"},
		{"unrelated directories", extraDirs("lost+found", "thesis"), "move them out of the log directory on the machine"},
		{"a network file system", mounted("/srv", "nfs4", "rw"), "mount a local disk at that path"},
		{"a disk is read-only", mounted("/srv", "xfs", "ro", "noatime"), "mount a writable disk there, or run: mount -o remount,rw /srv"},
		{"too little memory", func(s *observation) { s.probe.memory = 1 << 30 }, "add memory, or"},
		{"barely enough memory", func(s *observation) { s.probe.memory = 3 << 30 }, "add memory, or"},
		{"swap is enabled", func(s *observation) { s.probe.swap, s.States[0].Sysctls = 1<<30, nil }, "run swapoff -a on the machine, or"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, result := range evaluateAll(pair(c.change)).Checks {
				for _, f := range result.Findings {
					if !strings.HasPrefix(f.Next, c.first) || strings.Contains(f.Next, "dataDir") {
						t.Errorf("got advice %q, want %q first, and no other directory for all brokers", f.Next, c.first)
					}
				}
			}
		})
	}
}

func TestCheckReach_IgnoresMachineThatIsDown(t *testing.T) {
	report := evaluateAll(pair(func(s *observation) { s.err = remote.ErrClosed }))
	seen := pair(func(s *observation) { s.err = remote.ErrClosed })
	seen[0].unreachable = []string{"10.0.0.2:9092"}
	if again := evaluateAll(seen); len(again.Findings(Refuse)) != len(report.Findings(Refuse)) {
		t.Errorf("got %+v, want the machine that is away and no more", again.Findings(Refuse))
	}
}

func TestOptional(t *testing.T) {
	if got, want := Optional(), []string{"storage", "memory", "kernel", "limits", "clock", "names"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
