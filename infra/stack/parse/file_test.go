package parse_test

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/stackfile"
)

func TestWithoutCluster_ReturnsEverythingExceptCluster(t *testing.T) {
	for _, c := range []struct {
		name, file, lines string
		declared          bool
	}{
		{"empty file", "", "", false},
		{"only a cluster", "config:\n  weir:cluster:\n    machines: []\n", "", true},
		{"a cluster without its namespace", "config:\n  cluster: {}\n", "", true},
		{"only secrets", "encryptionsalt: v1:abc\nconfig:\n  weir:sudoPassword:\n    secure: v1:def\n",
			"  weir:sudoPassword:\n    secure: v1:def\nencryptionsalt: v1:abc\n", false},
		{"cluster, secrets and another program's keys", "config:\n  aws:region: here\n  weir:cluster:\n    name: prod\n  weir:sshPassword: {secure: 'v1:def'}\nsecretsprovider: passphrase\n",
			"  aws:region: here\n  weir:sshPassword: {secure: 'v1:def'}\nsecretsprovider: passphrase\n", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			lines, declared, err := stackfile.WithoutCluster([]byte(c.file))
			if err != nil || string(lines) != c.lines || declared != c.declared {
				t.Errorf("got\n%s(declared: %t), %v; want\n%s(declared: %t)", lines, declared, err, c.lines, c.declared)
			}
		})
	}
	if _, _, err := stackfile.WithoutCluster([]byte("config: [")); err == nil {
		t.Error("a file that is no YAML was taken")
	}
}

func TestParseFile_ReportsSyntaxErrorLine(t *testing.T) {
	for file, want := range map[string]string{
		"encryptionsalt: x\nconfg:\n  weir:cluster:\n    machines: []\n":                                                                                      "line 2: confg: unknown key; did you mean config?",
		"config:\n  weir:cluster:\n  machines: []\n":                                                                                                          "weir:machines: must be nested under weir:cluster; increase its indentation",
		"config:\n  weir:cluster:\n    machines: []\n   kafka: {mode: kraft}\n":                                                                               "yaml: line 4: did not find expected key; keys in the same section must have the same indentation",
		"config:\n  weir:cluster:\n    machines: [{name: a,\n      address: b}]\n    name: \"a\" b\n    kafka: {}\n":                                          "yaml: line 5: did not find expected key",
		"config:\n  weir:cluster:\n    machines:\n      - {name: a}\n       - {name: b}\n      - {name: c}\n":                                                 "yaml: line 5: did not find expected '-' indicator; items in the same list",
		"config:\n  weir:cluster:\n    kafka:\n      heap 512m\n      port: 1\n    name: a\n":                                                                 "yaml: line 5: mapping values are not allowed in this context; a colon, or the space after it, is missing on this line or the previous one",
		"config:\n  weir:cluster:\n    machines:\n      - {name: a,\n        address: b}\n      - {name: b address, c: d}\n      - {name: c\n    kafka: {}\n": "a comma or a closing brace is missing",
	} {
		_, err := parse.File(config.Source{Stack: "prod"}, []byte(file))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %q", file, err, want)
		}
	}
}
