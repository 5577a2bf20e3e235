package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func installResult(runs int) savedSection {
	ours := timing("install", 0)
	theirs := slower("… Ansible", ours, 3)
	ours.values, theirs.values = []float64{11.32, 11.53, 12.39, 9.96, 11.8}[:runs], []float64{35.05, 37.18, 143.22, 36, 38}[:runs]
	result := savedSection{Section: "install"}
	result.put(findings{rows: []*measurement{ours, theirs}, notes: []string{"A note."}})
	return result
}

func TestPublish(t *testing.T) {
	other := opening("roll") + "other figures\n" + closing
	original := "# Speed\n\n" + opening("install") + "old figures\n" + closing + "\nWhat it means.\n" + other
	busy := installResult(5)
	busy.Warning = "The host was not idle."
	for _, c := range []struct {
		name, document string
		result         savedSection
		want, err      string
	}{
		{name: "replaces one block", document: original, result: installResult(5), want: strings.Replace(original, "old figures\n", `
| Measurement | Median | Range     | Ratio |
| ----------- | ------ | --------- | ----- |
| install     | 12 s   | 10 to 12  | –     |
| … Ansible   | 37 s   | 35 to 140 | 3.2 × |

`+"`make bench ROWS=install` on 2 cores (A Processor).\nA note.\n", 1)},
		{name: "too few runs", document: original, result: installResult(4), want: original, err: "needs 5 runs"},
		{name: "busy host", document: original, result: busy, want: original, err: "busy host"},
		{name: "no block", document: other, result: installResult(5), want: other, err: "add these two lines"},
		{name: "unclosed block", document: opening("install"), result: installResult(5), want: opening("install"), err: "add these two lines"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "performance.md")
			if err := os.WriteFile(path, []byte(c.document), 0o644); err != nil {
				t.Fatal(err)
			}
			err := publish(path, hostInfo{cpuModel: "A Processor", cores: 2}, []savedSection{c.result})
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("got error %v, want %q", err, c.err)
			}
			if got, err := os.ReadFile(path); err != nil || string(got) != c.want {
				t.Errorf("got error %v and\n%s\nwant\n%s", err, got, c.want)
			}
		})
	}
}

func TestFigures_DoNotRepeatMeasurements(t *testing.T) {
	ours, part := timing("whole", 0), timing("part", 0)
	theirs := slower("… Ansible", ours, 0)
	floor, overFloor := floorRows("start", ours)
	ours.values, part.values, theirs.values, floor.values = []float64{12}, []float64{0.5}, []float64{36}, []float64{6}
	var result savedSection
	result.put(findings{rows: []*measurement{ours, theirs, floor, overFloor(), part, theirs.against(part, 0)}})
	text := figures(hostInfo{}, result)
	for _, want := range []string{"12 s", "36 s", "3.0 ×", "2.0 ×", "72 ×"} {
		if n := strings.Count(text, want); n != 1 {
			t.Errorf("got %q %d times, want once:\n%s", want, n, text)
		}
	}
}

func TestTwoDigits(t *testing.T) {
	for value, want := range map[float64]string{0: "0.0", 0.0412: "0.041", 0.996: "1.0", 2: "2.0", 9.96: "10", 16.01: "16", 776: "780"} {
		if got := twoDigits(value); got != want {
			t.Errorf("%v: got %s, want %s", value, got, want)
		}
	}
}

func TestDocument_HasBlockForEverySection(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("..", "..", document))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range sections {
		if n := strings.Count(string(text), opening(s.name)); n != 1 {
			t.Errorf("%s has %d blocks for section %s, want 1", document, n, s.name)
		}
	}
}
