// Package unit inspects the state of a systemd unit on a machine and detects crash loops.
//
// This package is not part of weir's public API.
package unit

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// inspectTimeout limits connecting to and querying one machine, including a slow handshake.
	inspectTimeout = 8 * time.Second
	// maxOutputBytes limits the output for one unit, including its journal lines.
	maxOutputBytes = 64 << 10
	// maxRestarts is the number of automatic restarts at which a starting server is considered to be in a crash
	// loop. A server that crashes three times would keep crashing until the timeout.
	maxRestarts = 3
	// maxSessionRestarts replaces maxRestarts for a broker whose previous ZooKeeper session has not expired
	// yet. The session can outlive a killed broker by up to 40 s, and the broker restarts every 5 to 8 s.
	maxSessionRestarts = 10
)

const (
	// SteadyAfter is the uptime that a service needs per automatic restart to be considered stable. It is
	// longer than a program takes to exit because of bad settings or a port conflict.
	SteadyAfter = 10 * time.Second
	// maxSteadyAfter is the uptime at which a service is stable regardless of its restart count.
	maxSteadyAfter = 2 * time.Minute
)

// Steady reports whether a running service is stable, given its number of automatic restarts and its uptime
// since the last one. The more often it has restarted, the longer it must have been running.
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

// DescribeRestarts describes the restarts of a service that is not steady.
func DescribeRestarts(restarts int, running time.Duration) string {
	times := fmt.Sprintf("%d times", restarts)
	switch restarts {
	case 0:
		return "exited and is waiting to be restarted"
	case 1:
		times = "once"
	}
	return fmt.Sprintf("exited and was restarted %s, most recently %.0fs ago", times, running.Seconds())
}

// Process is the runtime state of a unit on a machine.
type Process struct {
	// Invocation is the systemd invocation ID of the current start. It is empty if the unit has never been
	// started.
	Invocation string
	// Active and Sub are the unit's ActiveState and SubState, such as "active" and "running".
	Active, Sub string
	// Status is the text that systemctl status shows.
	Status string
	// Restarts is the number of automatic restarts since the last explicit start.
	Restarts int
	// Exit is known only if the unit has failed, or systemd has restarted it.
	Exit Exit
	// JournalTail holds the last lines of the unit's journal. Errors holds the most recent error lines.
	JournalTail, Errors []string
}

// Runs reports whether systemd considers the unit to be running.
func (p Process) Runs() bool { return p.Active == "active" && p.Sub == "running" }

// FailureReason explains why the unit has failed or is in a crash loop. It returns "" if the unit may still
// come up.
func (p Process) FailureReason() string {
	tolerated := maxRestarts
	if slices.ContainsFunc(slices.Concat(p.Errors, p.JournalTail), oldSession.MatchString) {
		tolerated = maxSessionRestarts
	}
	if p.Active != "failed" && p.Restarts < tolerated {
		return ""
	}
	return p.DescribeState()
}

// DescribeState describes the unit's state and its last exit, and quotes its last journal lines. If those lines do not
// explain the exit, it quotes the most recent errors instead.
func (p Process) DescribeState() string {
	why := fmt.Sprintf("service is %s (%s) after %s", p.Active, p.Sub, phrase.Count(p.Restarts, "automatic restart"))
	if p.Exit != (Exit{}) {
		why += "; " + p.Exit.String()
	}
	if p.Exit.Killed() { // the process had no chance to log anything about it
		return why
	}
	words := slices.DeleteFunc(slices.Clone(p.JournalTail), routine.MatchString)
	if len(p.Errors) > 0 && !slices.ContainsFunc(words[max(0, len(words)-linesShown):], func(line string) bool { return !ordinaryLogLine.MatchString(line) }) {
		words = p.Errors // the last lines already belong to the next start
	}
	if len(words) == 0 {
		words = p.JournalTail
	}
	if last := words[max(0, len(words)-linesShown):]; len(last) > 0 {
		why += "; last log lines: " + strings.Join(last, " | ")
	}
	return why
}

// ordinaryLogLine matches a line that does not explain an exit by itself: a regular log line, a dumped setting
// or part of a stack trace.
var ordinaryLogLine = regexp.MustCompile(`^(\[[^]]*\] [A-Z]+ |[a-zA-Z0-9._-]+ =( |$)|\s*at |\.\.\. |Caused by: |\([a-zA-Z0-9_.$]+\)$|[a-zA-Z0-9_.$]+(Exception|Error)\b)`)

// oldSession matches the errors that a broker logs if its ID is still registered in ZooKeeper, both in current
// versions and in 0.8.
var oldSession = regexp.MustCompile(`Error while creating ephemeral at /\S*brokers/ids/\d+, node already exists|A broker is already registered on the path`)

// linesShown is the number of journal lines quoted in a message.
const linesShown = 3

// routine matches the boilerplate that systemd and the JVM log after every crash, which does not explain the
// cause.
var routine = regexp.MustCompile(`(Main process exited|Failed with result|Scheduled restart job|Consumed .* CPU time|^Error: (Could not create the Java|A fatal exception)|^(NOTE: )?Picked up |^(Started|Starting|Stopped|Stopping) )`)

// loading and loaded detect a broker that is recovering its logs. Such a broker is not registered yet and must
// not be mistaken for a hung one.
var (
	loading = regexp.MustCompile(`(Loading logs from log dirs|Recovering \d+ logs|Recovering unflushed segment)`)
	loaded  = regexp.MustCompile(`Loaded \d+ logs in`)
)

// Recovering returns the latest log recovery line if the journal shows that the broker is still loading its
// logs, and "" otherwise.
func (p Process) Recovering() string {
	found := ""
	for _, line := range p.JournalTail {
		switch {
		case loaded.MatchString(line):
			found = ""
		case loading.MatchString(line):
			found = line
		}
	}
	return found
}

// journalLines is the number of journal lines to fetch. After an unclean shutdown, a large broker writes one
// line for each log that it recovers.
const journalLines = 40

// Inspect returns the state of a unit on a machine.
func Inspect(ctx context.Context, machine remote.Runner, unit string) (Process, error) {
	ctx, cancel := timeout.Limit(ctx, inspectTimeout)
	defer cancel()
	u := remote.Quote(unit)
	out, err := machine.Run(ctx, remote.Script{Step: "inspecting " + unit, Root: true, Limit: maxOutputBytes, Text: "export LC_ALL=C\n" +
		"state=$(systemctl show --property=InvocationID,ActiveState,SubState,StatusText,NRestarts " + u + ")\nprintf '%s\\n' \"$state\"\n" +
		"case $state in *ActiveState=failed*|*SubState=auto-restart*|*NRestarts=[1-9]*) # it has crashed\n" +
		"  journalctl --unit " + u + " --identifier systemd --lines 50 --no-pager --output cat 2>/dev/null |\n" +
		"    grep -F " + remote.Quote(exitMessage) + " | tail -n 1 | cut -c1-300 | sed 's/^/Exit=/'\n" +
		"  journalctl --unit " + u + " --since=-15min --no-pager --output cat 2>/dev/null | grep -E -A 1 " + remote.Quote(errorLine) + " | tail -n " + strconv.Itoa(3*linesShown) + " | cut -c1-300 | sed 's/^/Error=/' ;;\nesac\necho\n" +
		"journalctl --unit " + u + " --lines " + strconv.Itoa(journalLines) + " --no-pager --output cat 2>/dev/null | cut -c1-300\n"})
	if err != nil {
		return Process{}, err
	}
	return parse(string(out.Stdout)), nil
}

// Down returns the sorted names of weir's units that are enabled but not running. A job that was stopped
// manually is not enabled and is therefore not listed.
func Down(ctx context.Context, machine remote.Runner) ([]string, error) {
	ctx, cancel := timeout.Limit(ctx, inspectTimeout)
	defer cancel()
	out, err := machine.Run(ctx, remote.Script{Step: "listing services", Root: true, Limit: maxOutputBytes, Text: `set -eu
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

// errorLine matches an error line from Log4j or the JVM. An exception on the following line gives the cause.
const errorLine = `^\[[^]]*\] (ERROR|FATAL) |^Terminating due to |^Exception in thread `

var (
	errorLinePattern = regexp.MustCompile(errorLine)
	exception        = regexp.MustCompile(`^[a-zA-Z0-9_.$]+(Exception|Error)\b`)
)

// sameMessage reports whether two log lines are identical apart from their timestamps.
func sameMessage(a, b string) bool {
	_, a, _ = strings.Cut(a, "] ")
	_, b, _ = strings.Cut(b, "] ")
	return a == b && a != ""
}

var invocation = regexp.MustCompile(`^[0-9a-f]{32}$`)

// parse parses unit properties, followed by an empty line and the tail of the journal. It ignores malformed
// values.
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
		case "Exit":
			p.Exit = parseExit(value)
		case "InvocationID":
			if invocation.MatchString(value) {
				p.Invocation = value
			}
		case "ActiveState":
			p.Active = value
		case "SubState":
			p.Sub = value
		case "StatusText":
			p.Status = StatusText(value)
		case "NRestarts":
			p.Restarts, _ = strconv.Atoi(value) // stays 0 if systemd does not report a count
		}
	}
	p.Active, p.Sub = State(p.Active, p.Sub, p.Status)
	p.Errors = slices.CompactFunc(p.Errors, sameMessage)
	for line := range strings.Lines(journal) {
		if line = strings.TrimSpace(line); line != "" {
			p.JournalTail = append(p.JournalTail, line)
		}
	}
	return p
}
