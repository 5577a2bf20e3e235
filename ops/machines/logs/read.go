package logs

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/ops/connect"
	"weir/ops/internal/date"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/timeout"
)

const (
	// readTimeout bounds reaching one machine and reading its journal: some ten
	// thousand lines take it a second or two.
	readTimeout = 20 * time.Second
	// sizeLimit bounds what one machine may send, in bytes.
	sizeLimit = 64 << 20
	// MaxLines bounds the lines of one machine.
	MaxLines = 50_000
)

// Query says what to read.
type Query struct {
	// Machines lists the machines to ask, in any order.
	Machines []string
	// Units returns the units to read on a machine; a machine without any is not asked.
	Units func(machine string) []string
	// Since has the form that journalctl takes: "1 hour ago", "@1767323040"; empty is any time.
	Since string
	// Lines bounds what is read of each machine, the newest; what is followed is not
	// bounded, and 0 leaves out what was before.
	Lines int
}

// Failure is a machine that did not tell.
type Failure struct {
	Machine string `json:"machine"`
	Err     error  `json:"-"`
}

// Declared returns the units of a machine's services, or only that of the named service.
func Declared(c inventory.Cluster, machine, service string) []string {
	var units []string
	for _, s := range c.Services(machine) {
		if service == "" || service == s.Name {
			units = append(units, s.Unit)
		}
	}
	return units
}

// Services returns the names of the services that some of the machines have.
func Services(c inventory.Cluster, machines []string) []string {
	var names []string
	for _, m := range machines {
		for _, s := range c.Services(m) {
			if !slices.Contains(names, s.Name) {
				names = append(names, s.Name)
			}
		}
	}
	return names
}

// Read reads all machines at once. It returns what there is, in the order of
// time, the machines that have more than Lines, and those that did not tell.
func Read(ctx context.Context, s *connect.Session, q Query) (all []Entry, truncated []string, failed []Failure) {
	type result struct {
		entries []Entry
		err     error
	}
	results := parallel.Map(q.Machines, func(m string) (a result) {
		ctx, cancel := timeout.Limit(ctx, readTimeout)
		defer cancel()
		a.err = q.read(ctx, s, m, false, func(e Entry) { a.entries = append(a.entries, e) })
		return a
	})
	for i, a := range results {
		if a.err != nil {
			failed = append(failed, Failure{q.Machines[i], a.err})
		}
		if len(a.entries) > q.Lines { // one more was asked for
			a.entries = a.entries[1:]
			truncated = append(truncated, q.Machines[i])
		}
		all = append(all, a.entries...)
	}
	sortByTime(all)
	return all, truncated, failed
}

// read gives each entry of one machine to take.
func (q Query) read(ctx context.Context, s *connect.Session, machine string, follow bool, fn func(Entry)) error {
	units := q.Units(machine)
	if len(units) == 0 {
		return nil
	}
	limit := int64(sizeLimit)
	if follow {
		limit = 1 << 62 // it has no end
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

// script prints the newest lines as JSON, one more than asked for if it does not follow.
//
// Following is a second call, from the machine's own time on: journalctl --follow --lines goes
// back from the end. If a unit has written nothing yet, it misses the unit's first line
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
	text := "export LC_ALL=C\nnow=$(date +%s%6N)\n" // in microseconds, as the journal's own times
	if q.Lines > 0 {
		text += fmt.Sprintf("%s --until \"@${now}us\" --lines %d || exit\n", before, q.Lines)
	}
	return text + "exec " + read + " --follow --since \"@$((now + 1))us\"\n"
}

// timeSpan is a number with a unit that journalctl knows and Go does not: days, weeks.
var timeSpan = regexp.MustCompile(`^[0-9]+ ?[a-zA-Z]+$`)

// Since returns a time in the form that journalctl takes. A duration ("15m", "2h") means that
// long ago. A date or a time of day is one of now's time zone: that of a machine may be another.
// journalctl reads anything else itself.
func Since(text string, now time.Time) (string, error) {
	if d, err := time.ParseDuration(text); err == nil {
		if d <= 0 {
			return "", fmt.Errorf("%s is not in the past", text)
		}
		return fmt.Sprintf("-%ds", int64(d.Seconds())), nil
	}
	if _, err := strconv.ParseUint(text, 10, 64); err == nil {
		return "", fmt.Errorf("%s has no unit: write %[1]sm for minutes", text)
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
		return "", fmt.Errorf("%q is not a time", text)
	}
	return text, nil
}
