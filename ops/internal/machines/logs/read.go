package logs

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/ops/internal/date"
	"weir/ops/internal/opsconn"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// readTimeout bounds connecting to one machine and reading its journal. Tens of thousands of lines take a
	// second or two.
	readTimeout = 20 * time.Second
	// sizeLimit is the maximum number of bytes read from one machine.
	sizeLimit = 64 << 20
	// MaxLines is the maximum number of lines read from one machine.
	MaxLines = 50_000
)

// Query selects the log entries to read.
type Query struct {
	// Machines lists the machines to read from, in any order.
	Machines []string
	// Units returns the units to read on a machine. Machines without units are skipped.
	Units func(machine string) []string
	// Since is a start time in journalctl's format, such as "1 hour ago" or "@1767323040". If empty, there is
	// no lower bound.
	Since string
	// Lines is the number of most recent lines to read per machine. It does not limit new lines when following,
	// where 0 means to show only new lines.
	Lines int
}

// Failure records a machine whose journal could not be read.
type Failure struct {
	Machine string `json:"machine"`
	Err     error  `json:"-"`
}

// Declared returns the units of a machine's services. If service is not empty, it returns only that service's
// unit.
func Declared(c inventory.Cluster, machine, service string) []string {
	var units []string
	for _, s := range catalog.Services(c, machine) {
		if service == "" || service == s.Name {
			units = append(units, s.Unit)
		}
	}
	return units
}

// Services returns the names of the services that are declared on any of the machines.
func Services(c inventory.Cluster, machines []string) []string {
	var names []string
	for _, m := range machines {
		for _, s := range catalog.Services(c, m) {
			if !slices.Contains(names, s.Name) {
				names = append(names, s.Name)
			}
		}
	}
	return names
}

// Read reads from all machines concurrently. It returns the entries in time order, the machines whose output
// was truncated to Lines, and the machines that failed.
func Read(ctx context.Context, s *opsconn.Session, q Query) (all []Entry, truncated []string, failed []Failure) {
	read, errs := parallel.Try(q.Machines, func(m string) (entries []Entry, err error) {
		ctx, cancel := timeout.Limit(ctx, readTimeout)
		defer cancel()
		err = q.read(ctx, s, m, false, func(e Entry) { entries = append(entries, e) })
		return entries, err
	})
	for i, entries := range read {
		if errs[i] != nil {
			failed = append(failed, Failure{q.Machines[i], errs[i]})
		}
		if len(entries) > q.Lines { // the script requests one extra line to detect truncation
			entries = entries[1:]
			truncated = append(truncated, q.Machines[i])
		}
		all = append(all, entries...)
	}
	sortByTime(all)
	return all, truncated, failed
}

// read calls fn for each journal entry of one machine.
func (q Query) read(ctx context.Context, s *opsconn.Session, machine string, follow bool, fn func(Entry)) error {
	units := q.Units(machine)
	if len(units) == 0 {
		return nil
	}
	limit := int64(sizeLimit)
	if follow {
		limit = 1 << 62 // effectively unlimited
	}
	_, err := s.Run(ctx, machine, remote.Script{
		Step: "read the journal", Root: true, Text: q.script(units, follow), Limit: limit,
		Line: func(line string) {
			if e, ok := parse(machine, line); ok {
				fn(e)
			}
		},
	})
	return err
}

// script returns a script that prints the most recent lines as JSON. When not following, it prints one extra
// line.
//
// Following uses a second journalctl call that starts at the machine's current time. journalctl --follow
// --lines seeks backward from the end, so it misses the first line of a unit that has not logged anything yet
// (systemd 252).
func (q Query) script(units []string, follow bool) string {
	words := []string{"journalctl", "--no-pager", "--quiet", "--output", "json",
		"--output-fields", "MESSAGE,_SYSTEMD_UNIT,UNIT"}
	for _, u := range units {
		words = append(words, "--unit", u)
	}
	read := remote.QuoteAll(words...)
	before := read
	if q.Since != "" {
		before += " --since " + remote.Quote(q.Since)
	}
	if !follow {
		return fmt.Sprintf("export LC_ALL=C\nexec %s --lines %d\n", before, q.Lines+1)
	}
	text := "export LC_ALL=C\nnow=$(($(date +%s%N) / 1000))\n" // in microseconds; uutils ignores the width in %6N
	if q.Lines > 0 {
		text += fmt.Sprintf("%s --until \"@${now}us\" --lines %d || exit\n", before, q.Lines)
	}
	return text + "exec " + read + " --follow --since \"@$((now + 1))us\"\n"
}

// timeSpan matches a number with a unit that journalctl supports but Go does not, such as days or weeks.
var timeSpan = regexp.MustCompile(`^[0-9]+ ?[a-zA-Z]+$`)

// Since converts text to a time in journalctl's format. A duration such as "15m" or "2h" means that long ago. A
// date or time of day is interpreted in the time zone of now, which may differ from the machine's. Anything
// else is passed to journalctl unchanged.
func Since(text string, now time.Time) (string, error) {
	if d, err := time.ParseDuration(text); err == nil {
		if d <= 0 {
			return "", fmt.Errorf("invalid duration %s: must be positive", text)
		}
		return fmt.Sprintf("-%ds", int64(d.Seconds())), nil
	}
	if _, err := strconv.ParseUint(text, 10, 64); err == nil {
		return "", fmt.Errorf("missing unit in duration %s; for minutes, use %[1]sm", text)
	}
	if timeSpan.MatchString(text) {
		return "-" + text, nil
	}
	switch text {
	case "today":
		text = now.Format(time.DateOnly)
	case "yesterday":
		text = now.AddDate(0, 0, -1).Format(time.DateOnly)
	}
	if at, ok := date.Parse(text, now); ok {
		return fmt.Sprintf("@%d", at.Unix()), nil
	}
	if strings.HasPrefix(text, "--") || strings.ContainsAny(text, "\n\x00") {
		return "", fmt.Errorf("invalid time %q", text)
	}
	return text, nil
}
