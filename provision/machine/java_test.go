package machine

import (
	"strings"
	"testing"
)

func TestJavaRelease(t *testing.T) {
	for version, want := range map[string]int{
		"17.0.21.1": 17, "21": 21, "1.8.0_402": 8, "11.0.2": 11, "25-ea": 25, "": 0, "x": 0, "-1": 0, "99999999": 0, "1": 0,
	} {
		if got := (Java{Version: version}).Release(); got != want {
			t.Errorf("%q: got %d, want %d", version, got, want)
		}
	}
}

func TestRefuse_RejectsOldJava(t *testing.T) {
	for _, c := range []struct{ name, output, wants string }{
		{"recent enough", "java\t/usr/bin/java\t17.0.13", ""},
		{"too old", "java\t/usr/bin/java\t11.0.2", "/usr/bin/java is Java 11.0.2 (expected Java 17 or newer); install a newer Java version"},
		{"unknown version", "java\t/opt/java\t", ""},
		{"not installed", "java\t\t", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := broker()
			want.Requires.Java = 17
			is := settled(want)
			is.Java = observed(t, want, "@java", c.output).Java
			err := Refuse("weir-1", want, is)
			if (err == nil) != (c.wants == "") || err != nil && !strings.Contains(err.Error(), c.wants) {
				t.Errorf("%q: got %v, want %q", c.output, err, c.wants)
			}
		})
	}
}
