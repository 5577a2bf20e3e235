package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestResume_ReusesRecentResultsOfSameBuild(t *testing.T) {
	dir, now := t.TempDir(), time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	ours := timing("install", time.Minute)
	theirs := slower("… the rival", ours, 3)
	ours.values, theirs.values = []float64{10, 12}, []float64{33}
	was := savedSection{Section: "install", At: now, Build: "b"}
	was.put(findings{rows: []*measurement{ours, theirs}, notes: []string{"a note"}})
	if err := was.save(dir); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, section, build string
		at                   time.Time
		want                 bool
	}{
		{"same build, an hour later", "install", "b", now.Add(time.Hour), true},
		{"different build", "install", "c", now.Add(time.Hour), false},
		{"the next day", "install", "b", now.Add(resumeMaxAge), false},
		{"another section", "roll", "b", now, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			k, ok, err := load(dir, c.section, c.build, c.at)
			if err != nil || ok != c.want {
				t.Fatalf("got %t, %v; want %t", ok, err, c.want)
			}
			if !ok {
				return
			}
			f := k.findings()
			if len(f.rows) != 2 || table(f.rows) != table([]*measurement{ours, theirs}) {
				t.Errorf("got\n%s\nwant\n%s", table(f.rows), table([]*measurement{ours, theirs}))
			}
			if len(f.notes) != 1 || f.notes[0] != "a note" {
				t.Errorf("got notes %q, want only the saved note", f.notes)
			}
		})
	}
}

func TestResumedNote_CoversAllSections(t *testing.T) {
	noon := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name   string
		reused []savedSection
		want   string
	}{
		{
			"one section", []savedSection{{Section: "install", At: noon}},
			"The results for install were measured earlier with the same build, at 2026-11-20 12:00 UTC.",
		},
		{
			"sections of a busy and an idle run",
			[]savedSection{
				{Section: "ops", At: noon.Add(time.Hour), Warning: "The host was busy."},
				{Section: "install", At: noon},
				{Section: "roll", At: noon.Add(2 * time.Hour), Warning: "The host was busy."},
			},
			"The results for ops, install, roll were measured earlier with the same build, between 2026-11-20 12:00 UTC and 2026-11-20 14:00 UTC. " +
				"The host was busy. This affects ops, roll.",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := resumedNote(c.reused); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestResume_FailsOnCorruptResults(t *testing.T) {
	dir := t.TempDir()
	if err := (savedSection{Section: "roll"}).save(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(savedPath(dir, "roll"), []byte("{"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, ok, err := load(dir, "roll", "", time.Now()); err == nil || ok {
		t.Errorf("got %t, %v; want an error", ok, err)
	}
}

func TestBuildDigest_CoversEveryBinary(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(path, text string) {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range programs {
		write(path, "old")
	}
	seen := map[string]bool{}
	for _, path := range []string{"none", "bin/ops", "bin/pulumi-resource-weir", job("producer"), job("popularity")} {
		write(path, "new")
		digest, err := buildDigest()
		if err != nil || seen[digest] {
			t.Errorf("%v; a new %s has the digest of the old one", err, path)
		}
		seen[digest] = true
	}
}
