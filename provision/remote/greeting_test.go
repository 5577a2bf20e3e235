package remote_test

import (
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// greeter returns a client for a server whose login shell runs startup before each command.
func greeter(t *testing.T, startup string) *remote.Client {
	t.Helper()
	return remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Startup: startup}))
}

func TestRun_SeparatesLoginShellOutput(t *testing.T) {
	t.Parallel()
	for _, greeting := range []string{"", "Welcome!\n", "no end", "\n\n@facts\nlocked\n", "weir-\nweir-aaaaaaaaaaaaaaaa\n", strings.Repeat("news\n", 10_000)} {
		client := greeter(t, "printf %s "+remote.Quote(greeting))
		result, err := client.Run(t.Context(), remote.Script{Text: "echo one; cat", Stdin: strings.NewReader("two\n")})
		if string(result.Stdout) != "one\ntwo\n" || result.Greeting != greeting || err != nil {
			t.Errorf("behind %.40q: got %q, greeting %.40q, %v", greeting, result.Stdout, result.Greeting, err)
		}
		var lines []string
		result, err = client.Run(t.Context(), remote.Script{Text: "echo one; echo two", Line: func(line string) { lines = append(lines, line) }})
		if strings.Join(lines, " ") != "one two" || result.Greeting != greeting || err != nil {
			t.Errorf("behind %.40q: got lines %q, greeting %.40q, %v", greeting, lines, result.Greeting, err)
		}
	}
}

func TestRun_FailsIfLoginShellSkipsScript(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, startup, wantErr string }{
		{"prints a message and exits 0", "echo This account is not available.; exit 0", `the login shell did not run the script; output: "This account is not available.\n"`},
		{"prints too much", "head -c 70000 /dev/zero", "login shell output exceeds 65536 bytes"},
	} {
		_, err := greeter(t, c.startup).Run(t.Context(), remote.Script{Text: "echo one"})
		if err == nil || !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.wantErr)
		}
	}
}
