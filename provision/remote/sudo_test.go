package remote_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// fakeSudo mimics the behavior and messages of sudo 1.9 for the options that weir uses. It requires a password
// if FAKE_SUDO_PASSWORD is set.
const fakeSudo = `#!/bin/sh
stdin= noask=
while :; do
  case $1 in
  -S) stdin=1; shift ;;
  -n) noask=1; shift ;;
  -k) shift ;;
  -p) shift 2 ;;
  -l) [ -n "$FAKE_SUDO_RULES" ] && printf 'User fams may run the following commands:\n  %s\n' "$FAKE_SUDO_RULES"; exit ;;
  --) shift; break ;;
  *) break ;;
  esac
done
[ -z "$FAKE_SUDO_TTY" ] || { echo "sudo: sorry, you must have a tty to run sudo" >&2; exit 1; }
case $FAKE_SUDO_RULES in *"/usr/bin/$1"*) exec "$@" ;; esac
if [ -n "$FAKE_SUDO_FORBIDDEN" ] && [ -z "$noask" ]; then
  read -r password
  echo "Sorry, user fams is not allowed to execute '$*' as root on db-1." >&2; exit 1
fi
if [ -n "$FAKE_SUDO_STRANGER" ] && [ -z "$noask" ]; then
  read -r password
  echo "fams is not in the sudoers file." >&2; exit 1
fi
if [ -n "$FAKE_SUDO_PASSWORD" ]; then
  [ -z "$noask" ] || { echo "sudo: a password is required" >&2; exit 1; }
  tries=0
  while IFS= read -r password; do
    tries=$((tries + 1))
    [ "$password" = "$FAKE_SUDO_PASSWORD" ] && break
    echo "Sorry, try again." >&2; password=
  done
  [ -n "$password" ] || { echo "sudo: $tries incorrect password attempt" >&2; exit 1; }
fi
FAKE_ROOT=yes exec "$@"
`

func sudoPath(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sudo"), []byte(fakeSudo), 0o755); err != nil { // the file must be executable
		t.Fatal(err)
	}
	return "PATH=" + dir + ":" + os.Getenv("PATH")
}

func TestRunAsRoot(t *testing.T) {
	const script = `read -r line; echo "$FAKE_ROOT $line"`
	for name, test := range map[string]struct {
		env      []string
		password string
		root     bool
		want     string
	}{
		"without sudo if the script does not need root": {want: " input\n"},
		"with passwordless sudo":                        {root: true, want: "yes input\n"},
		"with passwordless sudo and an unused password": {root: true, password: secret, want: "yes input\n"},
		"with a sudo password":                          {env: []string{"FAKE_SUDO_PASSWORD=" + secret}, root: true, password: secret, want: "yes input\n"},
	} {
		t.Run(name, func(t *testing.T) {
			server := remotetest.Start(t, remotetest.Config{User: "fams", Env: append(test.env, sudoPath(t))})
			h := server.Host()
			h.SudoPassword = test.password
			client, err := remote.Dial(t.Context(), h)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			for range 2 {
				result, err := client.Run(t.Context(), remote.Script{Text: script, Root: test.root, Stdin: strings.NewReader("input\n")})
				if err != nil || string(result.Stdout) != test.want {
					t.Errorf("got %q, %v; want %q", result.Stdout, err, test.want)
				}
			}
			if commands := strings.Join(server.Commands(), "\n"); strings.Contains(commands, secret) {
				t.Errorf("the password is in a command line:\n%s", commands)
			}
		})
	}
}

func TestRun_SudoErrors(t *testing.T) {
	for name, test := range map[string]struct {
		env      string
		password string
		cause    error
		wantErr  string
	}{
		"sudo requires a password":        {"FAKE_SUDO_PASSWORD=" + secret, "", remote.ErrSudoNeedsPassword, "`ops secret set sudoPassword`"},
		"sudo requires a terminal":        {"FAKE_SUDO_TTY=1", secret, remote.ErrSudoNeedsTerminal, "add this line: Defaults:fams !requiretty"},
		"sudo may expect root's password": {"FAKE_SUDO_PASSWORD=" + secret, "wrong", remote.ErrSudoWrongPassword, "root's if sudoers sets targetpw"},
		"sudo rejects the password":       {"FAKE_SUDO_PASSWORD=" + secret, "wrong", remote.ErrSudoWrongPassword, "sudo rejected the password (Sorry, try again.; sudo: 1 incorrect"},
		"the user is not in sudoers":      {"FAKE_SUDO_PASSWORD=x FAKE_SUDO_STRANGER=1", "x", remote.ErrNotInSudoers, "add the user to the sudo group"},
		"sudo is not installed":           {"PATH=/nonexistent", "", remote.ErrSudoMissing, "install sudo"},
	} {
		t.Run(name, func(t *testing.T) {
			env := strings.Fields(strings.ReplaceAll(test.env, secret, "secret"))
			if test.cause == remote.ErrSudoMissing {
				env = append(env, "PATH="+withoutSudo(t))
			} else {
				env = append(env, sudoPath(t))
			}
			server := remotetest.Start(t, remotetest.Config{User: "fams", Env: env})
			h := server.Host()
			h.SudoPassword = test.password
			client, err := remote.Dial(t.Context(), h)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			_, err = client.Run(t.Context(), remote.Script{Step: "observe", Text: "true", Root: true})
			if !errors.Is(err, test.cause) || !as[*remote.SudoError](err) || !as[*remote.CommandError](err) {
				t.Fatalf("got %v, want %v", err, test.cause)
			}
			for _, want := range []string{"observe failed", test.wantErr} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("the message lacks %q: %v", want, err)
				}
			}
		})
	}
}

func TestRun_SudoAllowsOnlySomeCommands(t *testing.T) {
	const commands = "FAKE_SUDO_RULES=(ALL : ALL) NOPASSWD: /usr/bin/systemctl, /usr/bin/true"
	const rule = "add this line: fams ALL=(root) NOPASSWD: ALL"
	for name, test := range map[string]struct{ env, password, want string }{
		"without a password":             {commands, "", rule},
		"with a wrong password":          {commands, "wrong", rule},
		"with rules that need one":       {"FAKE_SUDO_FORBIDDEN=1", secret, rule},
		"with a rule for other commands": {commands + "\n  (ALL : ALL) ALL", "", "`ops secret set sudoPassword`"},
	} {
		t.Run(name, func(t *testing.T) {
			env := []string{test.env, "FAKE_SUDO_PASSWORD=" + secret, sudoPath(t)}
			h := remotetest.Start(t, remotetest.Config{User: "fams", Env: env}).Host()
			h.SudoPassword = test.password
			pool := remote.NewPool()
			defer pool.Close()
			_, err := pool.On(h).Run(t.Context(), remote.Script{Text: "true", Root: true})
			if !as[*remote.SudoError](err) || !strings.Contains(err.Error(), test.want) {
				t.Fatalf("got %v, want a SudoError with %q", err, test.want)
			}
			if test.want == rule && strings.Contains(err.Error(), "password") {
				t.Errorf("got %v, want no mention of a password", err)
			}
		})
	}
}

// withoutSudo returns a PATH that has the tools needed by the probe, but not sudo.
func withoutSudo(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, tool := range []string{"env", "sh", "dd"} {
		target, err := filepath.EvalSymlinks("/bin/" + tool)
		if err != nil {
			target = "/usr/bin/" + tool
		}
		if err := os.Symlink(target, filepath.Join(dir, tool)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestRunAsRoot_NeedsNoProbeWithoutPassword(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{User: "fams", Env: []string{sudoPath(t)}})
	if _, err := remotetest.Dial(t, server).Run(t.Context(), remote.Script{Text: "true", Root: true}); err != nil {
		t.Fatal(err)
	}
	if got := server.Commands(); len(got) != 1 {
		t.Errorf("got the commands %q, want only the script", got)
	}
}
