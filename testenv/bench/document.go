package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// minRuns is the number of runs that a figure in the manual needs.
const minRuns = 5

// The document has a block for each section, which -write replaces. The rest is maintained manually.
const closing = "<!-- end of generated figures -->\n"

func opening(section string) string { return "<!-- make bench WRITE=1 ROWS=" + section + " -->\n" }

// publish replaces the blocks of the measured sections in a file. It changes nothing if a result is unreliable.
func publish(path string, host hostInfo, results []savedSection) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text := string(content)
	for _, result := range results {
		if err := result.checkReliable(); err != nil {
			return fmt.Errorf("%s was not updated: %w", path, err)
		}
		before, rest, opened := strings.Cut(text, opening(result.Section))
		_, after, closed := strings.Cut(rest, closing)
		if !opened || !closed {
			return fmt.Errorf("%s has no place for the figures; add these two lines:\n%s%s", path, opening(result.Section), closing)
		}
		text = before + opening(result.Section) + figures(host, result) + closing + after
	}
	return os.WriteFile(path, []byte(text), 0o644)
}

func (k savedSection) checkReliable() error {
	if k.Warning != "" {
		return fmt.Errorf("section %s was measured on a busy host", k.Section)
	}
	for _, row := range k.Rows {
		if n := len(row.Values); n > 0 && n < minRuns {
			return fmt.Errorf("section %s measured %q %d times, and a figure needs %d runs", k.Section, row.Work, n, minRuns)
		}
	}
	return nil
}

// figures formats a section for the manual: without targets, and with no more digits than repeated runs confirm.
func figures(host hostInfo, result savedSection) string {
	found := result.findings()
	rows := [][]string{{"Measurement", "Median", "Range", "Ratio"}}
	for _, m := range found.rows {
		if len(m.values) == 0 {
			continue
		}
		quotient := none
		if m.ratio != nil {
			quotient = twoDigits(m.ratio.value()) + " ×"
		}
		median, spread := none, none
		if !m.ratioOnly {
			median = twoDigits(m.median()) + " " + string(m.unit)
			spread = twoDigits(slices.Min(m.values)) + " to " + twoDigits(slices.Max(m.values))
		}
		rows = append(rows, []string{m.work, median, spread, quotient})
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n%s\n`make bench ROWS=%s` on %s.\n", markdown(rows), result.Section, host.hardware())
	for _, note := range found.notes {
		fmt.Fprintln(&b, note)
	}
	return b.String()
}

// twoDigits rounds a value to two significant digits, and formats it without an exponent.
func twoDigits(value float64) string {
	scientific := strconv.FormatFloat(value, 'e', 1, 64)
	_, power, _ := strings.Cut(scientific, "e")
	exponent, _ := strconv.Atoi(power)
	return strconv.FormatFloat(number(scientific), 'f', max(0, 1-exponent), 64)
}
