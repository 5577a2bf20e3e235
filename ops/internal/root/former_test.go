package root

import (
	"io"
	"strings"
	"testing"

	"weir/ops/internal/app"
)

func TestFormerFlags_SetCurrentFlags(t *testing.T) {
	for _, c := range []struct{ line, flag, want string }{
		{"roll --patience 3m", "timeout", "3m0s"},
		{"roll --anew", "no-resume", "true"},
		{"topic delete --although-declared", "allow-declared", "true"},
		{"up --give-up a,b", "accept-data-loss", "[a,b]"},
		{"up --yes-finish", "yes-finalize", "true"},
		{"up --yes-close", "yes-disconnect-clients", "true"},
		{"user password --end-old=SCRAM-SHA-256", "revoke-old", "SCRAM-SHA-256"},
	} {
		command, args, err := New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}).Find(strings.Fields(c.line))
		if err == nil {
			err = command.ParseFlags(args)
		}
		if err != nil {
			t.Errorf("%s: %v", c.line, err)
			continue
		}
		if f := command.Flags().Lookup(c.flag); !f.Changed || f.Value.String() != c.want {
			t.Errorf("%s: --%s is %s, want %s", c.line, c.flag, f.Value, c.want)
		}
		if former, _, _ := strings.Cut(args[0], "="); strings.Contains(command.UsageString(), former) {
			t.Errorf("the help of %s lists %s", command.CommandPath(), former)
		}
	}
}
