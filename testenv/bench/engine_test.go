package main

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"weir/jobs/behavior"
)

// reportsOf returns reports one second apart, each adding half a second of CPU time.
func reportsOf(counted ...int64) []report {
	var all []report
	start := time.Now()
	for i, n := range counted {
		all = append(all, report{n, start.Add(time.Duration(i) * time.Second), time.Duration(i) * time.Second / 2})
	}
	return all
}

func TestWindow_ExcludesWarmUpAndTail(t *testing.T) {
	for _, c := range []struct {
		name    string
		counted []int64
		warm    int64
		want    int64
		took    time.Duration
	}{
		{"from the first nonzero report to the last but one", []int64{0, 0, 10, 40, 90, 100}, 0, 80, 2 * time.Second},
		{"after a warm-up", []int64{0, 10, 30, 70, 90, 100}, 25, 60, 2 * time.Second},
		{"a short run is measured in full", []int64{0, 90, 100}, 25, 100, 2 * time.Second},
		{"a run with one report is measured in full", []int64{0, 100}, 0, 100, time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			counted, wall, cpu := window(reportsOf(c.counted...), c.warm, 100)
			if counted != c.want || wall != c.took || cpu != c.took/2 {
				t.Errorf("of %v: %d in %s, %s of processors; want %d in %s, half of it", c.counted, counted, wall, cpu, c.want, c.took)
			}
		})
	}
}

func TestCompareTotals_DetectsDifferences(t *testing.T) {
	want := map[string]string{"page1": formatTotals(behavior.Sums{N: 2, Clicks: 3, StayNano: behavior.Uint128{Lo: 4}, Like: -1}), "page2": "1 1 1 1"}
	if err := compareTotals(map[string]string{"page1": "2 3 4 -1", "page2": "1 1 1 1"}, want); err != nil {
		t.Error(err)
	}
	for name, got := range map[string]map[string]string{
		"a page is missing": {"page1": "2 3 4 -1"},
		"one unit":          {"page1": "2 3 5 -1", "page2": "1 1 1 1"},
		"another page":      {"page1": "2 3 4 -1", "page3": "1 1 1 1"},
	} {
		if err := compareTotals(got, want); err == nil {
			t.Errorf("%s: want an error", name)
		}
	}
}

func TestCPUTime_IsPositive(t *testing.T) {
	for usage := (syscall.Rusage{}); time.Duration(usage.Utime.Nano()) < 50*time.Millisecond; { // burn some CPU time
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			t.Fatal(err)
		}
	}
	if used, err := cpuTime(os.Getpid()); err != nil || used <= 0 {
		t.Errorf("got %s, %v; want that this process has used some", used, err)
	}
}

func TestParseCounted_IgnoresOtherLines(t *testing.T) {
	if n, ok := parseCounted("counted 12"); !ok || n != 12 {
		t.Errorf("got %d, %v", n, ok)
	}
	for _, line := range []string{"", "counted", "counted x", "has counted 12"} {
		if n, ok := parseCounted(line); ok {
			t.Errorf("%q was read as %d", line, n)
		}
	}
}

// The digest must change whenever a file that affects the dependencies or the compilation changes.
func TestDigestOf_ChangesWithFileContents(t *testing.T) {
	files := fstest.MapFS{"pom.xml": {Data: []byte("1")}, "A.java": {Data: []byte("2")}}
	before, sources, err := digestOf(files)
	if err != nil || strings.Join(sources, " ") != "A.java" {
		t.Fatalf("to be compiled are %v, %v", sources, err)
	}
	files["pom.xml"].Data = []byte("3")
	if after, _, err := digestOf(files); err != nil || string(after) == string(before) {
		t.Errorf("another pom.xml has the same digest, %s (%v)", after, err)
	}
}
