package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// unit is the unit of a measurement's values, which also determines their format.
type unit string

const (
	seconds      unit = "s"
	milliseconds unit = "ms"
	mebibytes    unit = "MiB"
)

// format formats a value with its unit. Seconds get two decimal places, and other units none.
func (u unit) format(value float64) string {
	if u == seconds {
		return fmt.Sprintf("%.2f s", value)
	}
	return fmt.Sprintf("%.0f %s", value, u)
}

// measurement is a named task and its measured values.
type measurement struct {
	work string
	unit unit
	// limit is the target upper bound for the median, or 0 for no target.
	limit  float64
	values []float64
	// ratio optionally compares this measurement with another one from the same run.
	ratio *ratio
	// ratioOnly limits the row in the manual to its ratio, because another row has the figures for the same work.
	ratioOnly bool
}

// ratio is the quotient of the medians of two measurements from the same run.
type ratio struct {
	of, to *measurement
	// minRatio and maxRatio are the target bounds for the ratio, or 0 for no target. At most one is set.
	minRatio, maxRatio float64
}

// value returns the quotient.
func (r *ratio) value() float64 { return r.of.median() / r.to.median() }

// timing returns a time measurement with the given target. Zero means no target.
func timing(work string, limit time.Duration) *measurement {
	return &measurement{work: work, unit: seconds, limit: limit.Seconds()}
}

// slower returns a time measurement for a baseline. The target is that it takes at least minRatio times as long
// as ours.
func slower(work string, ours *measurement, minRatio float64) *measurement {
	m := timing(work, 0)
	m.ratio = &ratio{of: m, to: ours, minRatio: minRatio}
	return m
}

// against returns a copy of a finished baseline measurement that is compared with a different measurement.
func (m *measurement) against(ours *measurement, minRatio float64) *measurement {
	again := slower(m.work, ours, minRatio)
	again.values, again.ratioOnly = m.values, true
	return again
}

// atMost compares m with another measurement. The target is that it is at most maxRatio times as large.
func (m *measurement) atMost(maxRatio float64, to *measurement) {
	m.ratio = &ratio{of: m, to: to, maxRatio: maxRatio}
}

// add records a duration.
func (m *measurement) add(d time.Duration) { m.values = append(m.values, d.Seconds()) }

// median returns the middle value, or the mean of the two in the middle.
func (m *measurement) median() float64 {
	sorted := slices.Sorted(slices.Values(m.values))
	if len(sorted) == 0 {
		return 0
	}
	half := len(sorted) / 2
	if len(sorted)%2 == 1 {
		return sorted[half]
	}
	return (sorted[half-1] + sorted[half]) / 2
}

// none is the placeholder for empty table cells.
const none = "–"

func (m *measurement) target() string {
	var targets []string
	if m.limit > 0 {
		targets = append(targets, "≤ "+m.unit.format(m.limit))
	}
	if m.ratio != nil && m.ratio.minRatio > 0 {
		targets = append(targets, fmt.Sprintf("≥ %.4g ×", m.ratio.minRatio))
	}
	if m.ratio != nil && m.ratio.maxRatio > 0 {
		targets = append(targets, fmt.Sprintf("≤ %.4g ×", m.ratio.maxRatio))
	}
	return cmp.Or(strings.Join(targets, ", "), none)
}

// met reports whether each target is met, in the order of target.
func (m *measurement) met() string {
	var results []string
	if m.limit > 0 {
		results = append(results, m.limitMet())
	}
	if r := m.ratio; r != nil && r.minRatio+r.maxRatio > 0 {
		results = append(results, yesNo(r.value() >= r.minRatio && (r.maxRatio == 0 || r.value() <= r.maxRatio)))
	}
	return cmp.Or(strings.Join(results, ", "), none)
}

// limitMet reports whether the median is within the limit and, if the runs disagree, how many of them were.
func (m *measurement) limitMet() string {
	within := 0
	for _, value := range m.values {
		if value <= m.limit {
			within++
		}
	}
	ok := m.median() <= m.limit
	agree := within
	if !ok {
		agree = len(m.values) - within
	}
	if agree == len(m.values) {
		return yesNo(ok)
	}
	return fmt.Sprintf("%s (%d of %d runs on target)", yesNo(ok), within, len(m.values))
}

func yesNo(ok bool) string {
	if ok {
		return "yes"
	}
	return "**no**"
}

func (m *measurement) row() []string {
	quotient := none
	if m.ratio != nil {
		quotient = fmt.Sprintf("%.2f ×", m.ratio.value())
	}
	return []string{
		m.work, fmt.Sprint(len(m.values)), m.unit.format(m.median()),
		m.unit.format(slices.Min(m.values)), m.unit.format(slices.Max(m.values)),
		quotient, m.target(), m.met(),
	}
}

// formatResults formats the results of a run that was started with command.
func formatResults(c hostInfo, found findings, command string, at time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Measured on %s with `%s` on %s.\n", at.UTC().Format(time.DateOnly), command, c)
	if warning := c.warning(); warning != "" {
		fmt.Fprintf(&b, "\n%s\n", warning)
	}
	fmt.Fprintf(&b, "\n%s", table(found.rows))
	for i, note := range found.notes {
		if i == 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "- %s\n", note)
	}
	return b.String()
}

// table formats measurements as an aligned Markdown table. Measurements without values are omitted.
func table(all []*measurement) string {
	rows := [][]string{{"benchmark", "runs", "median", "min", "max", "ratio", "target", "met"}}
	for _, m := range all {
		if len(m.values) > 0 {
			rows = append(rows, m.row())
		}
	}
	return markdown(rows)
}

// markdown formats a header and its rows as an aligned table.
func markdown(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len([]rune(cell)))
		}
	}
	rule := make([]string, len(widths))
	for i, width := range widths {
		rule[i] = strings.Repeat("-", width)
	}
	var b strings.Builder
	for _, row := range slices.Insert(rows, 1, rule) {
		for i, cell := range row {
			fmt.Fprintf(&b, "| %-*s ", widths[i], cell)
		}
		b.WriteString("|\n")
	}
	return b.String()
}
