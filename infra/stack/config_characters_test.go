package stack_test

import (
	"strings"
	"testing"

	"weir/infra/stack"
)

func TestParseFile_ReportsInvisibleCharacters(t *testing.T) {
	const good = "config:\n  weir:cluster:\n    machines:\n      - {name: a, address: 10.0.0.1}\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n"
	for _, c := range []struct{ name, old, now, want string }{
		{"a tab", "    machines:", "\tmachines:", "line 3 has a tab in front"},
		{"a tab behind spaces", "      - {name", "    \t- {name", "line 4 has a tab in front"},
		{"a no-break space in front", "    machines:", "   \u00a0machines:", "line 3 has a no-break space"},
		{"a no-break space before a value", "name: a", "name:\u00a0a", "line 4 has a no-break space"},
		{"a fence", "config:", "```yaml\nconfig:", "line 1 has the fence of a code block"},
		{"a fence behind", "insecureIgnoreHostKey: true}\n", "insecureIgnoreHostKey: true}\n```\n", "line 6 has the fence of a code block"},
		{"another code page", "name: a", "name: b\xe4r", "line 4 has the byte 0xe4, which is not UTF-8"},
		{"another code page in a comment", "config:", "# f\xfcr uns\nconfig:", "line 1 has the byte 0xfc"},
		{"curly quotation marks", "name: a", "name: \u201ca\u201d", "line 4 has a curly quotation mark"},
		{"a dash from a word processor", "- {name", "\u2013 {name", "line 4 has an en dash"},
		{"a reserved character", "name: a", "name: @a", "line 4 has a value that begins with @"},
		{"none, where a comment has them", "address: 10.0.0.1}", "address: 10.0.0.300} # it\u2019s\u00a0new", ""},
		{"none, where all is well", "config:", "\ufeff# it\u2019s\nconfig:", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := strings.Replace(good, c.old, c.now, 1)
			_, err := stack.ParseFile(source("demo"), []byte(text))
			switch {
			case c.want == "" && (err == nil || !strings.Contains(err.Error(), "line 4 has")):
			case c.want == "" || err == nil || !strings.Contains(err.Error(), c.want):
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
