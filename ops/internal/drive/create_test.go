package drive

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestCreate_InitializesProjectOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "Our Kafka (new)")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	p, err := FindOrNew(dir)
	if err != nil || p.Root != dir {
		t.Fatalf("Place = %+v, %v, want a new project in %s", p, err, dir)
	}
	if made, err := p.Create(); err != nil || !made {
		t.Fatalf("Create = %t, %v", made, err)
	}
	name := p.name()
	if p.Checkout() {
		t.Errorf("%s is treated as weir's own source", name)
	}
	if !regexp.MustCompile(`^our-kafka-new-[a-z0-9]{6}$`).MatchString(name) {
		t.Errorf("it is called %q", name)
	}
	below := filepath.Join(dir, "teams", "a")
	if err := os.MkdirAll(below, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, again := range []string{dir, below} {
		p, err := FindOrNew(again)
		if err != nil || p.Root != dir {
			t.Errorf("in %s, Place = %+v, %v, want the project that is there", again, p, err)
		}
		if made, err := p.Create(); err != nil || made || p.name() != name {
			t.Errorf("a second Create = %t, %v, and the name is %s, want nothing changed", made, err, p.name())
		}
	}
}

func TestFindOrNew_IgnoresForeignPulumiProject(t *testing.T) {
	root := t.TempDir()
	theirs := filepath.Join(root, projectFile)
	text := "name: website\nruntime: nodejs\n"
	if err := os.WriteFile(theirs, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := FindOrNew(root); err == nil || !strings.Contains(err.Error(), "use a separate directory") {
		t.Errorf("beside its file: %v, want advice to take a directory of its own", err)
	}
	own := filepath.Join(root, "kafka")
	if err := os.Mkdir(own, 0o755); err != nil {
		t.Fatal(err)
	}
	if p, err := FindOrNew(own); err != nil || p.Root != own {
		t.Errorf("below it, Place = %+v, %v, want a project in %s", p, err, own)
	}
	if is, err := os.ReadFile(theirs); err != nil || string(is) != text {
		t.Errorf("their file is now %q, %v", is, err)
	}
}

func TestFindOrNew_FindsCheckout(t *testing.T) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	if p, err := FindOrNew("."); err != nil || p.Root != root || p.name() != "weir" {
		t.Errorf("Place = %+v, %v, want the checkout in %s", p, err, root)
	}
}
