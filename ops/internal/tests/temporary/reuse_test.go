package temporary

import (
	"os"
	"path/filepath"
	"testing"

	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka"
)

func TestKey_CoversOptionsFilesAndEngine(t *testing.T) {
	include := func(text string) keeper.Options {
		file := filepath.Join(t.TempDir(), "team.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return keeper.Options{Include: []string{file}, User: "a"}
	}
	key := func(o keeper.Options, engine string) string {
		o.Say = func(string) {}
		d, err := declare(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		key, err := d.key(engine)
		if err != nil {
			t.Fatal(err)
		}
		return key
	}
	const team = "users: {a: {write: [x]}, b: {read: [x], groups: [g]}}\n"
	otherUser := include(team)
	otherUser.User = "b"
	for name, c := range map[string]struct {
		a, b keeper.Options
		same bool
	}{
		"explicit defaults":       {b: keeper.Options{Brokers: 1, Version: kafka.Newest}, same: true},
		"another path, a comment": {include(team), include("# the team\n" + team), true},
		"brokers":                 {b: keeper.Options{Brokers: 2}},
		"TLS":                     {b: keeper.Options{TLS: true}},
		"a setting":               {b: keeper.Options{Config: map[string]string{"num.partitions": "2"}}},
		"an ACL":                  {a: include(team), b: include("users: {a: {write: [y]}, b: {read: [x], groups: [g]}}")},
		"the user":                {a: include(team), b: otherUser},
	} {
		if same := key(c.a, "one") == key(c.b, "one"); same != c.same {
			t.Errorf("%s: got the same key: %t, want %t", name, same, c.same)
		}
	}
	if key(keeper.Options{}, "one") == key(keeper.Options{}, "two") {
		t.Error("got one key for two engines, want two")
	}
}
