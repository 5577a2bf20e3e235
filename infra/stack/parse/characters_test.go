package parse_test

import (
	"strings"
	"testing"

	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

func TestParseFile_ReportsInvisibleCharacters(t *testing.T) {
	const good = "config:\n  weir:cluster:\n    machines:\n      - {name: a, address: 10.0.0.1}\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n"
	for _, c := range []struct{ name, old, now, want string }{
		{"tab", "    machines:", "\tmachines:", "line 3 contains a tab in its indentation"},
		{"tab after spaces", "      - {name", "    \t- {name", "line 4 contains a tab in its indentation"},
		{"non-breaking space in indentation", "    machines:", "   \u00a0machines:", "line 3 contains a non-breaking space"},
		{"non-breaking space before a value", "name: a", "name:\u00a0a", "line 4 contains a non-breaking space"},
		{"opening code fence", "config:", "```yaml\nconfig:", "line 1 contains a Markdown code fence"},
		{"closing code fence", "insecureIgnoreHostKey: true}\n", "insecureIgnoreHostKey: true}\n```\n", "line 6 contains a Markdown code fence"},
		{"invalid UTF-8", "name: a", "name: b\xe4r", "line 4 contains an invalid UTF-8 byte (0xe4)"},
		{"invalid UTF-8 in a comment", "config:", "# f\xfcr uns\nconfig:", "line 1 contains an invalid UTF-8 byte (0xfc)"},
		{"curly quotation marks", "name: a", "name: \u201ca\u201d", "line 4 contains a curly quote"},
		{"en dash", "- {name", "\u2013 {name", "line 4 contains an en dash"},
		{"reserved character", "name: a", "name: @a", "line 4 contains a value that starts with the reserved character @"},
		{"ignored in a comment", "address: 10.0.0.1}", "address: 10.0.0.300} # it\u2019s\u00a0new", ""},
		{"ignored in a valid file", "config:", "\ufeff# it\u2019s\nconfig:", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := strings.Replace(good, c.old, c.now, 1)
			_, err := parse.File(parsetest.Source("demo"), []byte(text))
			switch {
			case c.want == "" && (err == nil || !strings.Contains(err.Error(), "line 4 contains")):
			case c.want == "" || err == nil || !strings.Contains(err.Error(), c.want):
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
