package stackfile

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
)

func TestWithUser_PreservesRestOfFile(t *testing.T) {
	shop := config.User{Write: []string{"orders"}, Read: []string{"prices.*", "*"}, Groups: []string{"shop.*"}}
	const head = "config:\n  weir:cluster:\n    machines: # three\n      - {name: a, address: 10.0.0.1}\n"
	const line = "shop: {write: [orders], read: [prices.*, '*'], groups: [shop.*]}\n"
	for name, c := range map[string]struct{ file, want string }{
		"first user":      {head + "    # all\n    topics:\n      - {name: orders}\n", head + "    users:\n      " + line + "    # all\n    topics:\n      - {name: orders}\n"},
		"additional user": {head + "    users:\n        a: {}\n    kafka: {}\n", head + "    users:\n        " + line + "        a: {}\n    kafka: {}\n"},
		"CRLF":            {strings.ReplaceAll(head, "\n", "\r\n") + "    topics: []\r\n", strings.ReplaceAll(head+"    users:\n      "+line+"    topics: []\n", "\n", "\r\n")},
		"no topics":       {head + "    kafka: {}\n  weir:sudoPassword: {secure: x}\n", head + "    users:\n      " + line + "    kafka: {}\n  weir:sudoPassword: {secure: x}\n"},
	} {
		got, err := WithUser([]byte(c.file), "shop", shop)
		if err != nil || string(got) != c.want {
			t.Errorf("%s: %v\n%s\nwant\n%s", name, err, got, c.want)
		}
		if err := yaml.Unmarshal(got, &yaml.Node{}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := WithUser([]byte(head+"    users: {a: {}}\n"), "shop", shop); err == nil || !strings.Contains(err.Error(), strings.TrimSpace(line)) {
		t.Errorf("got %v, want the line to add", err)
	}
}
