package stack

import (
	"archive/zip"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// WriteJar writes a jar with the given entries and returns its path.
func WriteJar(t *testing.T, file string, entries map[string]string) string {
	t.Helper()
	f, err := os.Create(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z := zip.NewWriter(f)
	for name, text := range entries {
		if w, err := z.Create(name); err != nil {
			t.Fatal(err)
		} else if _, err := w.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestCheckJar_ValidatesMainClass(t *testing.T) {
	jar := func(entries map[string]string) string {
		return WriteJar(t, filepath.Join(t.TempDir(), "forum.jar"), entries)
	}
	plain := jar(map[string]string{"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\r\n", "forum/Main.class": ""})
	named := jar(map[string]string{"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\r\nmain-class: forum.Main\r\n"})
	text := filepath.Join(t.TempDir(), "text.jar")
	if err := os.WriteFile(text, []byte("no jar"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name         string
		job          Job
		key, wantErr string
	}{
		{"a class in the jar", Job{Jar: plain, Class: "forum.Main"}, "", ""},
		{"a class in the manifest", Job{Jar: named}, "", ""},
		{"a class in a dependency", Job{Jar: plain, Class: "shop.Main", Packages: "shop.yaml"}, "", ""},
		{"a missing class", Job{Jar: plain, Class: "Main"}, "class", "class Main not found in"},
		{"no class", Job{Jar: plain}, "class", "has no Main-Class in its manifest"},
		{"no manifest", Job{Jar: jar(nil)}, "class", "has no Main-Class in its manifest"},
		{"not a jar", Job{Jar: text}, "jar", "is not a valid JAR file"},
	} {
		key, err := c.job.checkJar()
		if key != c.key || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %q, %v; want %q, %q", c.name, key, err, c.key, c.wantErr)
		}
	}
}
