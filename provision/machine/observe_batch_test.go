package machine

import (
	"slices"
	"strings"
	"testing"
)

func TestObserveScript_CoversAllComponents(t *testing.T) {
	a, b := broker(), odd()
	script := ObserveScript(State{}.with(a).with(b).with(a))
	for _, s := range []State{a, b} {
		for _, f := range s.AllFiles() {
			if n := strings.Count(script, "body "+f.Path+" "); !f.Secret && !f.Once && !strings.ContainsAny(f.Path, "' ") && n != 1 {
				t.Errorf("the file %s is asked for %d times, want once", f.Path, n)
			}
		}
		for _, v := range s.Services {
			if !strings.Contains(script, v.Unit) {
				t.Errorf("the unit %s is not asked for", v.Unit)
			}
		}
	}
}

func TestParseObserved_IgnoresOtherComponents(t *testing.T) {
	o, err := parseObserved(broker(), []byte("@stat\n/etc/other/file\tregular file\t644\troot\troot\t3\n"+pathSection("strangers", "/etc/other/stray")+"\n@end\n"))
	if err != nil || len(o.Files) > 0 || slices.Contains(o.Unmanaged, "/etc/other/stray") {
		t.Errorf("got %+v, %v; want nothing of what another component asked for", o, err)
	}
}

func TestShare_CopiesKnownContent(t *testing.T) {
	file := func(sum, content string) Observed {
		return Observed{Files: map[string]ObservedFile{"/etc/x": {SHA256: sum, Content: content, Known: content != ""}}}
	}
	seen := []Observed{file("1", ""), file("1", "a=1\n"), file("2", "")}
	share(seen)
	for i, want := range []string{"a=1\n", "a=1\n", ""} {
		if got := seen[i].Files["/etc/x"]; got.Content != want || got.Known != (want != "") {
			t.Errorf("answer %d has %q, want %q", i, got.Content, want)
		}
	}
}
