package process

import (
	"encoding/base64"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote/reply"
)

func decimal(n int) string { return strconv.Itoa(n) }

// Parse parses the output of [Script] and returns the servers whose main class is one of classes, sorted by
// PID. It skips processes that only have such a class among their arguments. Malformed output is an error.
func Parse(lines []string, classes ...string) ([]Java, error) {
	facts := map[int]map[string]string{}
	for _, line := range lines {
		f := reply.Fields(line)
		if len(f) != 3 {
			return nil, fmt.Errorf("malformed process list: expected 3 fields, got %d in %.80q", len(f), line)
		}
		pid, err := strconv.Atoi(f[0])
		if err != nil || pid < 2 {
			return nil, fmt.Errorf("invalid PID %.20q", f[0])
		}
		value, err := base64.StdEncoding.DecodeString(f[2])
		if err != nil {
			return nil, fmt.Errorf("process %d: decode field %.20q: %w", pid, f[1], err)
		}
		if facts[pid] == nil {
			facts[pid] = map[string]string{}
		}
		facts[pid][f[1]] = string(value)
	}
	if len(facts) > maxProcesses {
		return nil, fmt.Errorf("too many processes listed: got %d, expected at most %d", len(facts), maxProcesses)
	}
	var servers []Java
	for _, pid := range slices.Sorted(maps.Keys(facts)) {
		if f := facts[pid]; f["stat"] == "" || f["command"] == "" || f["dir"] == "" {
			continue // the process exited while it was being inspected
		}
		j, err := read(pid, facts[pid])
		if err != nil {
			return nil, fmt.Errorf("process %d: %w", pid, err)
		}
		if slices.Contains(classes, j.Main) {
			servers = append(servers, j)
		}
	}
	return servers, nil
}

func read(pid int, facts map[string]string) (Java, error) {
	line := func(key string) string { return strings.TrimSuffix(facts[key], "\n") }
	j := Java{
		PID: pid, User: line("user"), Program: strings.TrimSuffix(line("program"), " (deleted)"), Dir: line("dir"),
		InContainer: line("elsewhere") == "yes", Config: facts["config"], JAAS: facts["jaas"],
	}
	var err error
	if j.Started, err = startTime(line("stat")); err != nil {
		return j, err
	}
	if !path.IsAbs(j.Dir) {
		return j, fmt.Errorf("working directory %.80q is not an absolute path", j.Dir)
	}
	var classPath string
	j.Options, classPath, j.Main, j.Args = parseCommandLine(strings.Split(strings.TrimSuffix(facts["command"], "\x00"), "\x00"))
	j.Options = withEnvironment(j.Options, facts["environment"])
	j.ConfigModified, j.JAASModified = modifiedSince(j.Started, facts["configmodified"]), modifiedSince(j.Started, facts["jaasmodified"])
	j.OpenFiles, _ = strconv.Atoi(line("openfiles")) // stays 0 if the limit is unreadable
	j.Truncated = max(len(j.Config), len(j.JAAS)) > maxConfig
	if setting := strings.FieldsFunc(facts["jaasoverride"], func(c rune) bool { return c <= ' ' || c == '=' || c == ':' }); len(setting) > 0 {
		j.JAASOverride = setting[0]
	}
	j.Jars = jars(append(strings.Split(facts["jars"], "\n"), strings.Split(classPath, ":")...))
	if j.Ports, err = ports(strings.Fields(facts["ports"])); err != nil {
		return j, err
	}
	if j.Supervisor, err = parseSupervisor(line("keeper")); err != nil || j.Supervisor.Program != "" {
		return j, err
	}
	j.Unit, j.UsersUnit, err = owningUnit(pid, facts)
	if j.Unit == "" || j.UsersUnit || err != nil {
		return j, err
	}
	if j.RelatedProcesses, j.OtherProcesses, err = classifyMembers(pid, strings.Fields(facts["ancestors"]), facts["members"]); err != nil {
		return j, err
	}
	if j.Dependents, err = parseServices(facts["dependents"]); err != nil {
		return j, err
	}
	j.Bound, err = parseServices(facts["bound"])
	return j, err
}

// parseServices parses a list of service unit names, one per line.
func parseServices(lines string) ([]string, error) {
	var names []string
	for name := range strings.FieldsSeq(lines) {
		if !unitName.MatchString(name) {
			return nil, fmt.Errorf("invalid service name %.80q", name)
		}
		names = append(names, name)
	}
	return names, nil
}

// startTime returns field 22 of /proc/PID/stat; see proc(5). The second field, the process name, can contain
// any character, so parsing starts after the last closing parenthesis.
func startTime(stat string) (uint64, error) {
	rest := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(rest) < 20 {
		return 0, fmt.Errorf("malformed stat file: expected at least 20 fields after the name, got %d", len(rest))
	}
	n, err := strconv.ParseUint(rest[19], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("invalid start time %.40q: not a number", rest[19])
	}
	return n, nil
}

const (
	// ticksPerSecond is USER_HZ, the unit of times in /proc.
	ticksPerSecond = 100
	// modifiedSlack, in seconds, covers rounding and the time that a JVM needs before it reads its files.
	modifiedSlack = 3
)

// modifiedSince reports whether a file was modified after a process started. times holds the file's
// modification time, the current time and the uptime, in seconds.
func modifiedSince(started uint64, times string) bool {
	var modified, now, uptime int64
	if _, err := fmt.Sscan(times, &modified, &now, &uptime); err != nil {
		return false // there is no such file
	}
	return modified > now-uptime+int64(started/ticksPerSecond)+modifiedSlack
}

// optionsWithValue are the java(1) options that take their value as a separate argument.
var optionsWithValue = []string{
	"-cp", "-classpath", "--class-path", "-p", "--module-path", "--upgrade-module-path", "--add-modules",
	"--add-opens", "--add-exports", "--add-reads", "--limit-modules", "--describe-module", "-d",
}

// parseCommandLine splits a java command line into its parts. main is empty if the command runs a JAR or a
// module instead of a class.
func parseCommandLine(command []string) (options []string, classPath, main string, args []string) {
	for i := 1; i < len(command); i++ {
		w := command[i]
		switch {
		case w == "-jar" || w == "-m" || w == "--module":
			return options, classPath, "", nil
		case slices.Contains(optionsWithValue, w):
			if i++; i < len(command) && slices.Contains(optionsWithValue[:3], w) {
				classPath = command[i]
			} else if i < len(command) {
				options = append(options, w, command[i])
			}
		case strings.HasPrefix(w, "--class-path="):
			_, classPath, _ = strings.Cut(w, "=")
		case strings.HasPrefix(w, "-") || strings.HasPrefix(w, "@"):
			options = append(options, w)
		default:
			return options, classPath, w, command[i+1:]
		}
	}
	return options, classPath, "", nil
}

var jarName = regexp.MustCompile(`^(kafka_|zookeeper-)[A-Za-z0-9._-]{1,100}\.jar$`)

func jars(paths []string) []string {
	var found []string
	for _, p := range paths {
		if p = strings.TrimSuffix(p, " (deleted)"); jarName.MatchString(path.Base(p)) {
			found = append(found, path.Clean(p))
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func ports(hexadecimal []string) ([]int, error) {
	var found []int
	for _, h := range hexadecimal {
		n, err := strconv.ParseUint(h, 16, 16)
		if err != nil {
			return nil, fmt.Errorf("invalid port %.20q: not a 16-bit hexadecimal number", h)
		}
		found = append(found, int(n))
	}
	slices.Sort(found)
	return slices.Compact(found), nil
}

var unitName = regexp.MustCompile(`^[A-Za-z0-9:_.@\\-]{1,200}\.service$`)
