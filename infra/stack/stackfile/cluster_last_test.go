package stackfile_test

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/stackfile"
)

const withTopic = `# our cluster
config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    topics:
      - name: orders
`

// Pulumi appends its lines to the end of the file, which is also where users add topics.
func TestClusterLast_MovesSecretsAboveCluster(t *testing.T) {
	const (
		secret = "  weir:sudoPassword:\n    secure: v1:def\n  weir:password.shop-1:\n    secure: v1:ghi\n"
		salt   = "encryptionsalt: v1:abc=:v1:x/y+z\n"
		tidy   = "# our cluster\n" + salt + "config:\n" + secret
	)
	want := strings.Replace(withTopic, "# our cluster\nconfig:\n", tidy, 1)
	for name, c := range map[string]struct{ file, want string }{
		"nothing appended":           {withTopic, withTopic},
		"a secret and the salt":      {withTopic + secret + salt, want},
		"no trailing newline":        {withTopic + secret + strings.TrimSuffix(salt, "\n"), want},
		"nothing to change":          {want, want},
		"no cluster yet":             {"config:\n" + secret + salt, "config:\n" + secret + salt},
		"another program's settings": {withTopic + "  aws:region: here\n" + salt, strings.Replace(withTopic, "config:", salt+"config:", 1) + "  aws:region: here\n"},
	} {
		for end, text := range map[string]string{"LF": "\n", "CRLF": "\r\n"} {
			t.Run(name+" "+end, func(t *testing.T) {
				file, want := strings.ReplaceAll(c.file, "\n", text), strings.ReplaceAll(c.want, "\n", text)
				if got := string(stackfile.ClusterLast([]byte(file))); got != want {
					t.Errorf("got\n%s\nwant\n%s", got, want)
				}
			})
		}
	}
}

func TestParseFile_ReportsLinesAppendedAfterSecrets(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{withTopic + "encryptionsalt: v1:abc\n      - name: clicks\n", "line 8: encryptionsalt: this line is indented under encryptionsalt instead of config; move the encryptionsalt line to the top"},
		{"encryptionsalt: v1:abc\n  weir:cluster:\n    machines: []\n", `line 2: encryptionsalt: this line is indented under encryptionsalt; add the missing "config:" line above it`},
		{withTopic + "encryptionsalt: v1:abc\n\n# mine\n      - clicks\n", "line 10: encryptionsalt: this line is indented under"},
		{withTopic + "  weir:sudoPassword:\n    secure: v1:def\n    kafka: {port: 9093}\nencryptionsalt: v1:abc\n", "line 9: weir:sudoPassword: unexpected key under a secret; move this line"},
	} {
		_, err := parse.File(config.Source{Stack: "prod"}, []byte(c.file))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\ngot %v, want %q", c.file, err, c.want)
		}
	}
}
