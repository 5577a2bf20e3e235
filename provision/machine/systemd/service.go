// Package systemd generates the unit files for the services that weir runs.
//
// The hardening directives work on Debian 12 (systemd 252) and later, and in containers with CAP_SYS_ADMIN.
// Older versions of systemd ignore unknown directives with a warning. ProtectClock and ProtectProc are omitted
// because they need the devices cgroup controller and a fresh mount of /proc, respectively, and containers have
// neither.
//
// This package is not part of weir's public API.
package systemd

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/problem"
)

// Service describes a long-running systemd service.
type Service struct {
	Description string
	// After lists units that are ordered before this one if they are started too. Wants lists units that are
	// started along with it.
	After, Wants []string
	// User is the user that runs the program. Its group has the same name.
	User string
	// Command is the program's absolute path followed by its arguments, unquoted.
	Command []string
	// Prepare lists commands that must succeed before the program starts. They run as User, with its restrictions.
	Prepare [][]string
	// Environment is added to the program's environment.
	Environment []Variable
	// Directory is the working directory.
	Directory string
	// Reads and Writes are the paths that the program needs. Everything outside Writes is read-only to it.
	Reads, Writes []string
	// OpenFiles is the open file limit. In a container, systemd silently lowers it to the engine's limit.
	OpenFiles int
	// StopTimeout is how long a graceful stop may take before SIGKILL is sent.
	StopTimeout time.Duration
	// RestartDelay is the delay before a failed program is restarted. Restarts are unlimited, because a
	// dependency may be down for hours.
	RestartDelay time.Duration
	// Always restarts the program even if it exits successfully.
	Always bool
	// Credentials are secret files. The program finds them by name in $CREDENTIALS_DIRECTORY, which other
	// services cannot read.
	Credentials []Credential
	// Peers are the IP addresses and CIDR blocks in the program's [Filter].
	Peers []string
	// resolvedSlice is the slice that holds the addresses of the filter's host names, if it has any.
	resolvedSlice string
	// JVM is true if the program is a JVM, which exits with code 143 on SIGTERM and needs writable executable
	// memory for its JIT compiler.
	JVM bool
	// tuning is the unit file's [machine.File.Tuning].
	tuning []string
}

// PeersKey is the unit file setting that lists [Service.Peers]. systemd applies changes to it without
// restarting the service.
const PeersKey = "IPAddressAllow"

// CredentialKey is the unit file setting that passes a [Credential].
const CredentialKey = "LoadCredential"

// Credential makes the file at Path available to the service under Name. The file only needs to be readable by
// root.
type Credential struct{ Name, Path string }

// shareRun makes /run a shared mount before every start, so it also takes effect after a reboot.
// systemd mounts a service's credentials below /run from a separate mount namespace and relies on
// propagation. It shares all mounts when it boots a host, but not in a container (systemd issue
// 38103). The command runs as root (+) in the mount namespace of PID 1. A failure is ignored (-):
// if mounting is not permitted, systemd writes credentials to a plain directory instead.
//
// Passing the file with BindReadOnlyPaths would need no propagation, but the service would then
// fail to start in containers without mount namespaces.
const shareRun = "-+nsenter --target 1 --mount mount --make-shared /run"

// Variable is an environment variable.
type Variable struct{ Name, Value string }

// File returns the unit file as an entry for a machine's desired state.
func (s Service) File(unit string) machine.File {
	return machine.File{
		Path: machine.UnitDir + "/" + unit, Owner: "root", Group: "root", Mode: 0o644,
		Content: s.String(), Tuning: s.tuning,
	}
}

// String returns the content of the unit file.
func (s Service) String() string {
	var b text
	b.section("Unit")
	b.set("Description", line(s.Description))
	b.words("Wants", append([]string{"network-online.target"}, s.Wants...))
	b.words("After", append([]string{"network-online.target"}, s.After...))
	b.words("RequiresMountsFor", append(slices.Clone(s.Reads), s.Writes...))
	b.set("StartLimitIntervalSec", "0")

	b.section("Service")
	b.set("User", s.User)
	b.set("Group", s.User)
	b.set("WorkingDirectory", word(s.Directory))
	for _, v := range s.Environment {
		b.set("Environment", quote(v.Name+"="+v.Value))
	}
	for _, c := range s.Credentials {
		b.set(CredentialKey, word(c.Name+":"+c.Path))
	}
	if len(s.Credentials) > 0 {
		b.comment("Credentials reach the service only if /run is a shared mount.")
		b.set("ExecStartPre", shareRun)
	}
	for _, command := range s.Prepare {
		b.set("ExecStartPre", CommandLine(command))
	}
	b.set("ExecStart", CommandLine(s.Command))
	b.set("Restart", map[bool]string{false: "on-failure", true: "always"}[s.Always])
	b.set("RestartSec", seconds(s.RestartDelay))
	b.set("KillMode", "mixed")
	b.set("TimeoutStopSec", seconds(s.StopTimeout))
	if s.JVM {
		b.set("SuccessExitStatus", "143")
	}
	b.set("LimitNOFILE", fmt.Sprint(s.OpenFiles))
	b.set("UMask", "0027")
	if s.resolvedSlice != "" {
		b.set("Slice", s.resolvedSlice)
	}
	if len(s.Peers) > 0 || s.resolvedSlice != "" {
		b.set("IPAddressDeny", "any")
		b.words(PeersKey, append([]string{"localhost"}, s.Peers...))
	}
	s.hardening(&b)

	b.section("Install")
	b.set("WantedBy", "multi-user.target")
	return b.String()
}

func (s Service) hardening(b *text) {
	b.comment("The program gets what it needs and nothing else.")
	b.set("NoNewPrivileges", "yes")
	b.set("CapabilityBoundingSet", "")
	b.set("AmbientCapabilities", "")
	b.set("ProtectSystem", "strict")
	s.protectHome(b)
	b.words("ReadWritePaths", s.Writes)
	b.set("PrivateTmp", "yes")
	b.set("PrivateDevices", "yes")
	b.set("ProtectControlGroups", "yes")
	b.set("ProtectKernelModules", "yes")
	b.set("ProtectKernelTunables", "yes")
	b.set("RestrictNamespaces", "yes")
	b.set("RestrictRealtime", "yes")
	b.set("RestrictSUIDSGID", "yes")
	b.set("RestrictAddressFamilies", "AF_UNIX AF_INET AF_INET6 AF_NETLINK")
	b.set("LockPersonality", "yes")
	b.set("SystemCallArchitectures", "native")
	if !s.JVM {
		b.set("MemoryDenyWriteExecute", "yes")
	}
}

// protectHome hides the home directories. If the service uses paths inside one, as the article does for its
// data, they are bind-mounted into an empty tmpfs. Other home directories stay hidden, and the mounts work even
// if only the owner can enter the home directory.
func (s Service) protectHome(b *text) {
	reads := homes(append(slices.Clone(s.Reads), path.Dir(s.Command[0])))
	writes := homes(append(slices.Clone(s.Writes), s.Directory))
	reads = slices.DeleteFunc(reads, func(p string) bool { return slices.Contains(writes, p) })
	if len(reads)+len(writes) == 0 {
		b.set("ProtectHome", "yes")
		return
	}
	b.set("ProtectHome", "tmpfs")
	b.words("BindReadOnlyPaths", reads)
	b.words("BindPaths", writes)
}

// homes returns the paths that are inside a home directory, sorted and deduplicated.
func homes(paths []string) []string {
	below := slices.DeleteFunc(paths, func(p string) bool { return !underHome(p) })
	slices.Sort(below)
	return slices.Compact(below)
}

func underHome(p string) bool {
	for _, home := range []string{"/home", "/root", "/run/user"} {
		if p == home || strings.HasPrefix(p, home+"/") {
			return true
		}
	}
	return false
}

// Environment variables that pass the heap size and JVM options to Kafka's start scripts. optionsVariable
// replaces the scripts' default performance options.
const (
	heapVariable    = "KAFKA_HEAP_OPTS"
	commonVariable  = "KAFKA_OPTS"
	optionsVariable = "KAFKA_JVM_PERFORMANCE_OPTS"
)

// JVMVariables returns the environment for Kafka's start scripts: heap size, directories and logging
// configuration. An empty heap leaves the size to the script. The JVM is configured to exit on OutOfMemoryError
// so that systemd restarts it.
func JVMVariables(heap, options, tempDir, logDir, log4j string) []Variable {
	properties, options := splitProperties(options)
	v := []Variable{
		{commonVariable, "-Djava.io.tmpdir=" + tempDir + lastBuiltinOption + properties},
		{"KAFKA_LOG4J_OPTS", loggingOption(path.Clean(log4j))},
		{"LOG_DIR", logDir},
	}
	if options != "" {
		v = append([]Variable{{optionsVariable, options}}, v...)
	}
	if heap = JVMHeap(heap); heap != "" {
		v = append([]Variable{{heapVariable, "-Xms" + heap + " -Xmx" + heap}}, v...)
	}
	return v
}

// lastBuiltinOption is the last option that weir itself puts in commonVariable. The user's system properties
// follow it. They are not put in optionsVariable, because setting that variable disables the script's default
// options.
const lastBuiltinOption = " -XX:+ExitOnOutOfMemoryError"

// TuneJVM adds options, each after a space, to an environment from [JVMVariables]. They cause no restart.
func (s *Service) TuneJVM(options string) {
	for i, v := range s.Environment {
		if v.Name == commonVariable {
			s.Environment[i].Value = strings.Replace(v.Value, lastBuiltinOption, options+lastBuiltinOption, 1)
		}
	}
	s.tuning = append(s.tuning, options)
}

// splitProperties separates the system properties (-D) in options from the rest. Each property is preceded by a
// space.
func splitProperties(options string) (properties, others string) {
	var rest []string
	for word := range strings.FieldsSeq(options) {
		if strings.HasPrefix(word, "-D") {
			properties += " " + word
		} else {
			rest = append(rest, word)
		}
	}
	if properties == "" {
		return "", options
	}
	return properties, strings.Join(rest, " ")
}

// loggingOption returns the JVM option that points Log4j at file. It detects Log4j 2 by the file name.
func loggingOption(file string) string {
	if strings.HasSuffix(file, "log4j2.properties") {
		return "-Dlog4j2.configurationFile=" + file
	}
	return "-Dlog4j.configuration=file:" + file
}

// OldestJava is the minimum Java version for weir's start scripts and options. They use -Xlog for GC logging,
// which was added in Java 9 (JEP 158), and 11 is the first LTS release after that.
const OldestJava = 11

// jvmOption matches a -XX or -D option that contains no characters that are special to a shell or systemd.
var jvmOption = regexp.MustCompile(`^(-XX:[A-Za-z0-9+=._:/-]+|-D[A-Za-z0-9._-]+(=[A-Za-z0-9+=._:/,@-]*)?)$`)

// CheckJVMOptions adds a problem for each option that is not a valid -XX or -D option. at is the path of the
// setting.
func CheckJVMOptions(at, options string, problems *problem.List) {
	for word := range strings.FieldsSeq(options) {
		if !jvmOption.MatchString(word) {
			problems.Add(at, "invalid JVM option %q; expected space-separated options such as -XX:+UseSerialGC or -Dname=value", word)
		}
	}
}

func parseHeap(heap string) (int64, error) {
	return phrase.WholeMiB(phrase.ParseSize(heap, phrase.NoUnit))
}

// HeapBytes returns a heap size in bytes, rounded down to whole MiB. It returns 0 for an invalid size, and for the empty
// string, which means that the heap is sized on the machine.
func HeapBytes(heap string) int64 {
	bytes, _ := parseHeap(heap)
	return bytes
}

// jvmHeap matches a heap size that -Xmx and Spark accept.
var jvmHeap = regexp.MustCompile(`^[1-9][0-9]*[mMgG]$`)

// JVMHeap returns a heap size as -Xmx and Spark accept it. A size that already has that form keeps its spelling, because any
// change to a unit restarts its service. The result for the empty string is empty.
func JVMHeap(heap string) string {
	switch bytes := HeapBytes(heap); {
	case bytes == 0 || jvmHeap.MatchString(heap):
		return heap
	case bytes%(1<<30) == 0:
		return fmt.Sprint(bytes>>30, "g")
	default:
		return fmt.Sprint(bytes>>20, "m")
	}
}

// CheckHeap adds a problem if heap is set but is not a valid size. at is the path of the setting.
func CheckHeap(at, heap string, problems *problem.List) {
	if _, err := parseHeap(heap); heap != "" && err != nil {
		problems.Add(at, "invalid heap size %q: %v", heap, err)
	}
}
