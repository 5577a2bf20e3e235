package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const (
	// config is the released API of the package weir/api.
	config = "type Config struct{ Port int }\nfunc (Config) Valid() bool { return true }\n"
	parse  = "func Parse() Config { return Config{} }\n"
	// facade is the same API after Config has moved to an internal package.
	facade = "import \"weir/internal/impl\"\ntype Config = impl.Config\n" + parse
)

func TestCheck_ComparesWithRelease(t *testing.T) {
	root, commit := repository(t)
	for _, c := range []struct{ name, api, impl, want string }{
		{"added function", config + parse + "func New() {}", "", ""},
		{"removed function", config, "", "weir/api: Parse: removed"},
		{"type moved behind an alias", facade, config, ""},
		{"field changed behind an alias", facade, strings.Replace(config, "Port int", "Port string", 1), "Config.Port: changed from int to string"},
		{"method removed behind an alias", facade, "type Config struct{ Port int }", "Config.Valid: removed"},
		{"compile error", facade, "type Config struct{ Port unknown }", "load the work tree"},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, root, "api/api.go", "package api\n"+c.api)
			write(t, root, "internal/impl/impl.go", "package impl\n"+c.impl)
			err := check(root, commit, []string{"weir/api"})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got error %v, want %q", err, c.want)
			}
		})
	}
}

func TestCheck_ComparesExposedTypes(t *testing.T) {
	const (
		spec  = "type Spec struct{ Disks []*Disk }\n"
		disk  = "type Disk struct{ Size int }\nfunc (*Disk) Full() bool { return false }\n"
		other = "type Other struct{ Name string }\nfunc Helper() {}\n"
	)
	root, _ := repository(t)
	write(t, root, "api/api.go", "package api\nimport \"weir/impl\"\nfunc Specs() map[string]impl.Spec { return nil }\n")
	write(t, root, "impl/impl.go", "package impl\n"+spec+disk+other)
	write(t, root, "moved/moved.go", "package moved\n"+disk)
	git(t, root, "add", ".")
	git(t, root, "commit", "--message", "expose")
	commit := git(t, root, "rev-parse", "HEAD")
	for _, c := range []struct{ name, impl, want string }{
		{"unreachable names removed", spec + disk, ""},
		{"field added", spec + strings.Replace(disk, "Size int", "Size, Free int", 1), ""},
		{"type moved behind an alias", "import \"weir/moved\"\ntype Disk = moved.Disk\n" + spec, ""},
		{"type moved without an alias", "import \"weir/moved\"\ntype Spec struct{ Disks []*moved.Disk }", "weir/impl.Disk: removed"},
		{"field changed", spec + strings.Replace(disk, "Size int", "Size string", 1), "weir/impl.Disk.Size: changed from int to string"},
		{"method removed", spec + "type Disk struct{ Size int }", "Disk).Full: removed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, root, "impl/impl.go", "package impl\n"+c.impl)
			err := check(root, commit, []string{"weir/api"})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got error %v, want %q", err, c.want)
			}
		})
	}
}

func TestCheck_FollowsMovedPackages(t *testing.T) {
	const (
		disk = "type Disk struct{ Parts map[string][]Part }\ntype Part struct{ Size int }\nfunc (*Part) Full() bool { return false }\n"
		// Package tape has types of the same names, so only the route can tell them apart.
		tape  = "type Disk struct{ Parts []Part }\ntype Part struct{ Label string }\n"
		spec  = "type Spec struct{ Disk *disk.Disk; Spare disk.Disk; Tape tape.Disk }\n"
		alias = "type Part = disk.Part\n"
	)
	impl := func(dir, text string) string {
		return "package impl\nimport (\"weir/" + dir + "/disk\"; \"weir/" + dir + "/tape\")\n" + text
	}
	root, _ := repository(t)
	write(t, root, "api/api.go", "package api\nimport \"weir/impl\"\nfunc Spec() (s impl.Spec) { return }\n")
	write(t, root, "impl/impl.go", impl("old", spec+alias))
	write(t, root, "old/disk/disk.go", "package disk\n"+disk)
	write(t, root, "old/tape/tape.go", "package tape\n"+tape)
	git(t, root, "add", ".")
	git(t, root, "commit", "--message", "expose")
	commit := git(t, root, "rev-parse", "HEAD")
	git(t, root, "mv", "old", "new")
	for _, c := range []struct{ name, impl, disk, pinned, want string }{
		{"moved", spec + alias, disk, "weir/impl", ""},
		{"field changed", spec + alias, strings.Replace(disk, "Size int", "Size string", 1), "weir/impl", "weir/old/disk.Part.Size: changed from int to string"},
		{"method removed", spec + alias, strings.Replace(disk, "Full", "full", 1), "weir/impl", `Part\)\.Full: removed`},
		{"one use has another type", strings.Replace(spec, "Spare disk", "Spare tape", 1) + alias, disk, "weir/impl", `weir/impl\.Spec\.(Spare|Disk): changed`},
		{"alias removed", spec, disk, "weir/impl", "weir/impl.Part: removed"},
		{"alias changed", spec + "type Part = tape.Part", disk, "weir/impl", "weir/impl.Part: changed"},
		{"pinned package moved", spec + alias, disk, "weir/old/disk", "weir/old/disk.Disk: removed"},
		{"pinned package misspelled", spec + alias, disk, "weir/imp", "weir/imp is not the import path"},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, root, "impl/impl.go", impl("new", c.impl))
			write(t, root, "new/disk/disk.go", "package disk\n"+c.disk)
			err := check(root, commit, []string{"weir/api"}, c.pinned)
			if (err == nil) != (c.want == "") || err != nil && !regexp.MustCompile(c.want).MatchString(err.Error()) {
				t.Errorf("got error %v, want %q", err, c.want)
			}
		})
	}
}

func TestCheck_ExplainsShallowClone(t *testing.T) {
	root, commit := repository(t)
	git(t, root, "commit", "--allow-empty", "--message", "later")
	clone := t.TempDir()
	git(t, clone, "clone", "--depth", "1", "file://"+root, ".")
	if err := check(clone, commit, []string{"weir/api"}); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("got error %v, want a hint to fetch the history", err)
	}
}

// repository creates a repository with a single commit, which contains the released API.
func repository(t *testing.T) (root, commit string) {
	t.Helper()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull) // ignore the user's hooks and commit signing
	root = t.TempDir()
	write(t, root, "go.mod", "module weir\n\ngo 1.26.0\n")
	write(t, root, "go.sum", "")
	write(t, root, stub+"/go.mod", "module stub\n")
	write(t, root, "api/api.go", "package api\n"+config+parse)
	git(t, root, "init")
	git(t, root, "add", ".")
	git(t, root, "commit", "--message", "release")
	return root, git(t, root, "rev-parse", "HEAD")
}

func git(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := run(dir, nil, "git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.org"}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

func write(t *testing.T, root, name, text string) {
	t.Helper()
	path := filepath.Join(root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
