package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// unit determines the unit of a measurement's values, and their format.
type unit string

const (
	seconds      unit = "s"
	milliseconds unit = "ms"
	mebibytes    unit = "MiB"
)

// write writes a value with its unit: times to a hundredth of a second, the
// rest in whole units.
func (u unit) format(value float64) string {
	if u == seconds {
		return fmt.Sprintf("%.2f s", value)
	}
	return fmt.Sprintf("%.0f %s", value, u)
}

// measurement is a piece of work with its measured values.
type measurement struct {
	work string
	unit unit
	// most is the promised limit of the median; 0 if there is none.
	limit  float64
	values []float64
	// ratio compares with another measurement of the same run; nil does not.
	ratio *ratio
}

// ratio is a quotient of two medians of one run.
type ratio struct {
	of, to *measurement
	// least is the promised minimum of the ratio; 0 if there is none.
	minRatio float64
}

// value returns the quotient.
func (r *ratio) value() float64 { return r.of.median() / r.to.median() }

// timing returns a measurement of time, with a promised limit; 0 is no promise.
func timing(work string, limit time.Duration) *measurement {
	return &measurement{work: work, unit: seconds, limit: limit.Seconds()}
}

// slower returns a measurement of a rival's time: the promise is that the same work
// takes it at least that many times as long as ours.
func slower(work string, ours *measurement, minRatio float64) *measurement {
	m := timing(work, 0)
	m.ratio = &ratio{of: m, to: ours, minRatio: minRatio}
	return m
}

// took adds a time.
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

// none fills the cells of the table that have no value.
const none = "–"

func (m *measurement) target() string {
	switch {
	case m.limit > 0:
		return "≤ " + m.unit.format(m.limit)
	case m.ratio != nil && m.ratio.minRatio > 0:
		return fmt.Sprintf("≥ %.4g ×", m.ratio.minRatio)
	}
	return none
}

// met tells whether the median is within the target, and how many runs were, if the
// runs differ in that. For a ratio, which has no runs, it only tells whether.
func (m *measurement) met() string {
	if m.limit == 0 {
		return m.ratioMet()
	}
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
	return fmt.Sprintf("%s (%d of %d within)", yesNo(ok), within, len(m.values))
}

func (m *measurement) ratioMet() string {
	if m.ratio == nil || m.ratio.minRatio == 0 {
		return none
	}
	return yesNo(m.ratio.value() >= m.ratio.minRatio)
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

// table formats measurements for people and for Markdown alike; work that was not
// measured is left out.
func table(all []*measurement) string {
	rows := [][]string{{"work", "runs", "median", "min", "max", "ratio", "target", "met"}}
	for _, m := range all {
		if len(m.values) > 0 {
			rows = append(rows, m.row())
		}
	}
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
