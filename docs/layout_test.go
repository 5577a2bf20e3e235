package docs

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// These limits keep weir small enough for a newcomer to take in.
const (
	maxProvisionDirectories = 20
	maxReadmeWords          = 1200
	maxContributingWords    = 2000
	maxManualWords          = 39600
)

var sourceRoots = []string{"infra", "provision", "jobs", "ops", "testenv"}

// The tree and the package comments are the only list of the packages.
func TestLayout_EveryPackageHasAComment(t *testing.T) {
	repository, commented := os.DirFS(".."), map[string]bool{}
	for _, root := range sourceRoots {
		err := fs.WalkDir(repository, root, func(file string, _ fs.DirEntry, err error) error {
			if path.Base(file) == "testdata" || file == "infra/weir" { // infra/weir is generated
				return fs.SkipDir
			}
			if err != nil || path.Ext(file) != ".go" {
				return err
			}
			parsed, err := parser.ParseFile(token.NewFileSet(), "../"+file, nil, parser.PackageClauseOnly|parser.ParseComments)
			if err != nil {
				return err
			}
			name, comment := parsed.Name.Name, parsed.Doc.Text()
			describes := strings.HasPrefix(comment, "Package "+name+" ") || name == "main" && comment != ""
			commented[path.Dir(file)] = commented[path.Dir(file)] || describes
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for dir, ok := range commented {
		if !ok {
			t.Errorf(`%s has no comment that starts with "Package NAME"`, dir)
		}
	}
}

func TestLayout_ProvisionShowsTheArchitecture(t *testing.T) {
	entries, err := os.ReadDir("../provision")
	if err != nil {
		t.Fatal(err)
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return !e.IsDir() })
	if len(entries) > maxProvisionDirectories {
		t.Errorf("provision has %d directories, want at most %d; nest a package under the one that it serves", len(entries), maxProvisionDirectories)
	}
	text := read(t, "../CONTRIBUTING.md")
	for _, e := range entries {
		if e.Name() != "internal" && !strings.Contains(text, "`"+e.Name()+"`") {
			t.Errorf("CONTRIBUTING.md does not explain provision/%s", e.Name())
		}
	}
}

func TestContributing_PathsExist(t *testing.T) {
	paths := submatches(`(?m)(?:^| )(?:\./)?((?:`+strings.Join(sourceRoots, "|")+`|\.ci|\.github)/[\w./-]+)`, code(read(t, "../CONTRIBUTING.md")))
	if len(paths) == 0 {
		t.Fatal("CONTRIBUTING.md mentions no path; the pattern may be out of date")
	}
	for _, p := range paths {
		if _, err := os.Stat("../" + p); err != nil {
			t.Errorf("CONTRIBUTING.md mentions %s: %v", p, err)
		}
	}
}

func TestDocs_WordLimits(t *testing.T) {
	limits := map[string]int{
		"../README.md":       maxReadmeWords,
		"../CONTRIBUTING.md": maxContributingWords,
		"*.md":               maxManualWords,
	}
	for pattern, limit := range limits {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("no pages %s: %v", pattern, err)
		}
		words := 0
		for _, file := range files {
			prose := fence.ReplaceAllString(read(t, file), "")
			words += len(strings.Fields(prose))
		}
		if words > limit {
			t.Errorf("%s has %d words, want at most %d", pattern, words, limit)
		}
	}
}
