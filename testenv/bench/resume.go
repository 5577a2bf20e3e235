package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// resumeMaxAge is the maximum age of saved results that -resume reuses. It covers one evening's session on one
// host.
const resumeMaxAge = 12 * time.Hour

// savedSection holds the results of one section, so that an interrupted run can be resumed.
type savedSection struct {
	Section string
	At      time.Time
	// Build is the digest of the measured binaries.
	Build string
	// Warning, if set, explains why the results are unreliable.
	Warning  string
	Versions []string
	Rows     []savedRow
	Notes    []string
}

// savedRow is a serialized measurement. To is the index of the row in the same section that it is compared
// with, or -1.
type savedRow struct {
	Work      string
	Unit      unit
	Most      float64
	Values    []float64
	To        int
	Least     float64
	MaxRatio  float64
	RatioOnly bool
}

func (k *savedSection) put(f findings) {
	k.Notes = f.notes
	for _, m := range f.rows {
		row := savedRow{Work: m.work, Unit: m.unit, Most: m.limit, Values: m.values, To: -1, RatioOnly: m.ratioOnly}
		if m.ratio != nil {
			row.To, row.Least, row.MaxRatio = slices.Index(f.rows, m.ratio.to), m.ratio.minRatio, m.ratio.maxRatio
		}
		k.Rows = append(k.Rows, row)
	}
}

// findings returns the section's results.
func (k savedSection) findings() findings {
	f := findings{notes: slices.Clone(k.Notes)}
	for _, row := range k.Rows {
		f.rows = append(f.rows, &measurement{work: row.Work, unit: row.Unit, limit: row.Most, values: row.Values, ratioOnly: row.RatioOnly})
	}
	for i, row := range k.Rows {
		if row.To >= 0 && row.To < len(f.rows) {
			f.rows[i].ratio = &ratio{of: f.rows[i], to: f.rows[row.To], minRatio: row.Least, maxRatio: row.MaxRatio}
		}
	}
	return f
}

// resumedNote returns one note for all reused sections, which states when they were measured and repeats the
// warnings of those runs. reused must not be empty.
func resumedNote(reused []savedSection) string {
	var names, times, warnings []string
	warned := map[string][]string{}
	for _, k := range reused {
		names, times = append(names, k.Section), append(times, k.At.UTC().Format("2006-01-02 15:04 MST"))
		if k.Warning != "" {
			warned[k.Warning] = append(warned[k.Warning], k.Section)
		}
	}
	when := "at " + times[0]
	if first, last := slices.Min(times), slices.Max(times); first != last {
		when = "between " + first + " and " + last
	}
	for _, warning := range slices.Sorted(maps.Keys(warned)) {
		warnings = append(warnings, fmt.Sprintf(" %s This affects %s.", warning, strings.Join(warned[warning], ", ")))
	}
	return fmt.Sprintf("The results for %s were measured earlier with the same build, %s.%s", strings.Join(names, ", "), when, strings.Join(warnings, ""))
}

// savedPath returns the file that holds a section's saved results.
func savedPath(dir, section string) string { return filepath.Join(dir, "kept", section+".json") }

func (k savedSection) save(dir string) error {
	text, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	path := savedPath(dir, k.Section)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

// load returns a section's saved results, and reports whether they are recent enough and from the same build.
func load(dir, section, build string, now time.Time) (savedSection, bool, error) {
	var k savedSection
	text, err := os.ReadFile(savedPath(dir, section))
	if errors.Is(err, fs.ErrNotExist) {
		return k, false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &k)
	}
	if err != nil {
		return k, false, fmt.Errorf("read saved results: %w; delete %s and retry", err, savedPath(dir, section))
	}
	return k, k.Section == section && k.Build == build && now.Sub(k.At) < resumeMaxAge, nil
}

// programs lists the measured binaries.
var programs = []string{"bin/ops", "bin/pulumi-resource-weir", job("producer"), job("popularity")}

// buildDigest returns a digest of the measured binaries and the benchmark itself.
func buildDigest() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	h := sha256.New()
	for _, path := range append([]string{self}, programs...) {
		f, err := os.Open(path)
		if err != nil {
			return "", err
		}
		_, err = io.Copy(h, f)
		_ = f.Close()
		if err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
