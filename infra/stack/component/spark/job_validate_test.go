package spark

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/stacktest"
)

func TestCheckJar_ValidatesMainClass(t *testing.T) {
	jar := func(entries map[string]string) string {
		return stacktest.WriteJar(t, filepath.Join(t.TempDir(), "forum.jar"), entries)
	}
	plain := jar(map[string]string{"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\r\n", "forum/Main.class": ""})
	named := jar(map[string]string{"META-INF/MANIFEST.MF": "Manifest-Version: 1.0\r\nmain-class: forum.Main\r\n"})
	text := filepath.Join(t.TempDir(), "text.jar")
	if err := os.WriteFile(text, []byte("no jar"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name         string
		job          config.Job
		key, wantErr string
	}{
		{"a class in the jar", config.Job{Jar: plain, Class: "forum.Main"}, "", ""},
		{"a class in the manifest", config.Job{Jar: named}, "", ""},
		{"a class in a dependency", config.Job{Jar: plain, Class: "shop.Main", Packages: "shop.yaml"}, "", ""},
		{"a missing class", config.Job{Jar: plain, Class: "Main"}, "class", "class Main not found in"},
		{"no class", config.Job{Jar: plain}, "class", "has no Main-Class in its manifest"},
		{"no manifest", config.Job{Jar: jar(nil)}, "class", "has no Main-Class in its manifest"},
		{"not a jar", config.Job{Jar: text}, "jar", "is not a valid JAR file"},
	} {
		key, err := checkJar(c.job)
		if key != c.key || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %q, %v; want %q, %q", c.name, key, err, c.key, c.wantErr)
		}
	}
}
