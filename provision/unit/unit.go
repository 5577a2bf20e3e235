// Package unit says how a systemd unit runs on a machine, and whether it will go on
// falling.
package unit

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote"
	"weir/provision/timeout"
)

const (
	// lookTimeout bounds reaching and asking one machine, a slow handshake included.
	inspectTimeout = 8 * time.Second
	// lookLimit bounds what a machine says of one unit, in bytes, its last words
	// included.
	maxOutputBytes = 64 << 10
	// fallsTolerated is the number of times that systemd may start a server again by itself
	// while it comes back. One that falls a third time would go on falling until the timeout.
	maxRestarts = 3
	// sessionFallsTolerated is that number for a broker whose old session in ZooKeeper has not
	// ended. Sessions last up to 40 s after a broker was killed, and it starts each 5 to 8 s.
	maxSessionRestarts = 10
)

const (
	// SteadyAfter is the time for which a service must run after each of systemd's restarts to count as
	// up: above the time that a program runs which ends over its settings or a port.
	SteadyAfter = 10 * time.Second
	// steadyMost is enough after any number of restarts.
	maxSteadyAfter = 2 * time.Minute
)

// Steady says whether a service that runs can be expected to go on. systemd has restarted it by itself
// so many times, and it has run since for so long: the more often it has ended, the longer that must be.
func Steady(restarts int, running time.Duration) bool {
	return restarts <= 0 || running >= maxSteadyAfter || running >= time.Duration(min(restarts, int(maxSteadyAfter/SteadyAfter)))*SteadyAfter
}

// Age returns how long a unit has been active, from the machine's uptime in seconds and the unit's
// ActiveEnterTimestampMonotonic; 0 means unknown. A unit that started just after the uptime was read
// gets the smallest age, because a crash-looping process is seen running mostly at that moment.
func Age(uptime float64, activeEnter int64) time.Duration {
	age := time.Duration(uptime*float64(time.Second)) - time.Duration(activeEnter)*time.Microsecond
	if activeEnter <= 0 || uptime <= 0 || age < -inspectTimeout { // some containers virtualize only the uptime
		return 0
	}
	return max(age, time.Millisecond)
}

// Ended tells that of a service that is not steady.
func DescribeRestarts(restarts int, running time.Duration) string {
	times := fmt.Sprintf("%d times", restarts)
	switch restarts {
	case 0:
		return "has ended, and will be restarted"
	case 1:
		times = "once"
	}
	return fmt.Sprintf("ended and was restarted %s, last %.0f s ago", times, running.Seconds())
}

// Process is a unit as it runs on a machine.
type Process struct {
	// Invocation is systemd's id of this start; empty where it was never started.
	Invocation string
	// Active and Sub are systemd's words: "active", "running".
	Active, Sub string
	// Restarts counts systemd's automatic restarts since the last explicit start.
	Restarts int
	// Words are the last lines of its journal, Errors the last ones that tell of an error.
	Words, Errors []string
}

// Runs says that it is up, as far as systemd knows.
func (p Process) Runs() bool { return p.Active == "active" && p.Sub == "running" }

// Fallen says why a unit that should come up does not; empty where it may.
func (p Process) FailureReason() string {
	tolerated := maxRestarts
	if slices.ContainsFunc(slices.Concat(p.Errors, p.Words), oldSession.MatchString) {
		tolerated = maxSessionRestarts
	}
	if p.Active != "failed" && p.Restarts < tolerated {
		return ""
	}
	return p.Why()
}

// Why says how systemd sees the unit, and its last words: those that tell of an error, where its last
// lines do not say why it ended.
func (p Process) Why() string {
	why := fmt.Sprintf("its service is %s (%s), started again %d times by systemd", p.Active, p.Sub, p.Restarts)
	words := slices.DeleteFunc(slices.Clone(p.Words), routine.MatchString)
	if len(p.Errors) > 0 && !slices.ContainsFunc(words, func(line string) bool { return !ordinaryLogLine.MatchString(line) }) {
		words = p.Errors // the last lines are those of the next start
	}
	if len(words) == 0 {
		words = p.Words
	}
	if last := words[max(0, len(words)-linesShown):]; len(last) > 0 {
		why += "; its last words: " + strings.Join(last, " | ")
	}
	return why
}

// logged is a line that the server's own log has while all is well, a setting among them, or a stack trace's.
var ordinaryLogLine = regexp.MustCompile(`^(\[[^]]*\] [A-Z]+ |[a-zA-Z0-9._-]+ =( |$)|\s*at |\.\.\. |Caused by: |[a-zA-Z0-9_.$]+(Exception|Error)\b)`)

// oldSession matches what brokers write that find their id registered in ZooKeeper: newer ones, and
// those of 0.8.
var oldSession = regexp.MustCompile(`Error while creating ephemeral at /\S*brokers/ids/\d+, node already exists|A broker is already registered on the path`)

// wordsShown are the lines of a journal that a reason repeats.
const linesShown = 3

// routine matches lines that systemd and the JVM write after each fall, and that do not say
// why.
var routine = regexp.MustCompile(`(Main process exited|Failed with result|Scheduled restart job|Consumed .* CPU time|^Error: (Could not create the Java|A fatal exception)|^(NOTE: )?Picked up |^(Started|Starting|Stopped|Stopping) )`)

// loading and loaded find a broker that loads its logs: it is not registered, and must not
// be mistaken for one that hangs.
var (
	loading = regexp.MustCompile(`(Loading logs from log dirs|Recovering \d+ logs|Recovering unflushed segment)`)
	loaded  = regexp.MustCompile(`Loaded \d+ logs in`)
)

// Recovering returns the line that says so where a broker's journal ends with
// it loading its logs; else it is empty.
func (p Process) Recovering() string {
	found := ""
	for _, line := range p.Words {
		switch {
		case loaded.MatchString(line):
			found = ""
		case loading.MatchString(line):
			found = line
		}
	}
	return found
}

// wordsKept are lines of a journal that are looked at: an unclean start of a
// large broker writes one for each of its logs.
const journalLines = 40

// Look asks a machine for one of its units.
func Inspect(ctx context.Context, machine remote.Runner, unit string) (Process, error) {
	ctx, cancel := timeout.Limit(ctx, inspectTimeout)
	defer cancel()
	u := remote.Quote(unit)
	out, err := machine.Run(ctx, remote.Script{Step: "look at " + unit, Root: true, Limit: maxOutputBytes, Text: "export LC_ALL=C\n" +
		"state=$(systemctl show --property=InvocationID,ActiveState,SubState,NRestarts " + u + ")\nprintf '%s\\n' \"$state\"\n" +
		"case $state in *ActiveState=failed*|*NRestarts=[1-9]*) # else nobody asks why it fell\n" +
		"  journalctl --unit " + u + " --since=-15min --no-pager --output cat 2>/dev/null | grep -E -A 1 " + remote.Quote(errorLine) + " | tail -n " + strconv.Itoa(3*linesShown) + " | cut -c1-300 | sed 's/^/Error=/' ;;\nesac\necho\n" +
		"journalctl --unit " + u + " --lines " + strconv.Itoa(journalLines) + " --no-pager --output cat 2>/dev/null | cut -c1-300\n"})
	if err != nil {
		return Process{}, err
	}
	return parse(string(out.Stdout)), nil
}

// Down returns the units of weir that start with a machine and do not run, sorted. A job that was
// stopped by hand does not start with it.
func Down(ctx context.Context, machine remote.Runner) ([]string, error) {
	ctx, cancel := timeout.Limit(ctx, inspectTimeout)
	defer cancel()
	out, err := machine.Run(ctx, remote.Script{Step: "look at its services", Root: true, Limit: maxOutputBytes, Text: `set -eu
export LC_ALL=C
for unit in $(systemctl list-unit-files --no-legend --no-pager --state=enabled 'weir-*.service' | cut -d' ' -f1 | sort); do
  case $(systemctl show --property=Type,ActiveState "$unit" | sort | xargs) in
    ActiveState=active*|"ActiveState=inactive Type=oneshot") ;;
    *) echo "$unit" ;;
  esac
done
`})
	if err != nil {
		return nil, err
	}
	return strings.Fields(remote.Plain(string(out.Stdout))), nil
}

// errorLine matches a line of log4j's, or of the JVM's, that reports an error. An exception
// after it says why.
const errorLine = `^\[[^]]*\] (ERROR|FATAL) |^Terminating due to |^Exception in thread `

var (
	errorLinePattern = regexp.MustCompile(errorLine)
	exception        = regexp.MustCompile(`^[a-zA-Z0-9_.$]+(Exception|Error)\b`)
)

// alike says that two lines of a log tell the same, at different times.
func sameMessage(a, b string) bool {
	_, a, _ = strings.Cut(a, "] ")
	_, b, _ = strings.Cut(b, "] ")
	return a == b && a != ""
}

var invocation = regexp.MustCompile(`^[0-9a-f]{32}$`)

// parse reads properties, an empty line, and the end of a journal. What is not
// as systemd writes it is left out.
func parse(text string) Process {
	properties, journal, _ := strings.Cut(text, "\n\n")
	var p Process
	for line := range strings.Lines(properties) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch key {
		case "Error":
			if errorLinePattern.MatchString(value) {
				p.Errors = append(p.Errors, value)
			} else if n := len(p.Errors); n > 0 && exception.MatchString(value) {
				p.Errors[n-1] += ": " + value
			}
		case "InvocationID":
			if invocation.MatchString(value) {
				p.Invocation = value
			}
		case "ActiveState":
			p.Active = value
		case "SubState":
			p.Sub = value
		case "NRestarts":
			p.Restarts, _ = strconv.Atoi(value) // 0 where systemd does not count
		}
	}
	p.Errors = slices.CompactFunc(p.Errors, sameMessage)
	for line := range strings.Lines(journal) {
		if line = strings.TrimSpace(line); line != "" {
			p.Words = append(p.Words, line)
		}
	}
	return p
}
