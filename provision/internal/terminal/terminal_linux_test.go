package terminal

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// roleVariable makes the test binary act as weir.
const roleVariable = "TERMINAL_TEST_ROLE"

func TestMain(m *testing.M) {
	switch role := os.Getenv(roleVariable); role {
	case "":
		os.Exit(m.Run())
	case "detach":
		prompt(Detach)
	case "share":
		prompt(ShareOrDetach)
	case "share in the background":
		c := exec.Command(os.Args[0])
		c.Env, c.Stdout, c.SysProcAttr = append(os.Environ(), roleVariable+"=share"), os.Stdout, &syscall.SysProcAttr{Setpgid: true}
		_ = c.Run() // the test checks the output
	}
}

func prompt(prepare func(*exec.Cmd)) {
	c := exec.CommandContext(context.Background(), "sh", "-c", `if read -r line </dev/tty; then echo "$line"; else echo no terminal; fi`)
	c.Stdout = os.Stdout
	prepare(c)
	_ = c.Run() // the test checks the output
}

// openTerminal returns a pseudo-terminal at which the user has typed a line.
func openTerminal(t *testing.T, line string) *os.File {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	t.Cleanup(func() { keyboard.Close() })
	must(unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	must(err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	t.Cleanup(func() { tty.Close() })
	_, err = fmt.Fprintln(keyboard, line)
	must(err)
	return tty
}

func TestPrompt_ReadsTerminalOrFails(t *testing.T) {
	for role, want := range map[string]string{"detach": "no terminal", "share": "secret", "share in the background": "no terminal"} {
		t.Run(role, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // only a stopped command takes this long
			defer cancel()
			c := exec.CommandContext(ctx, os.Args[0])
			c.Env, c.Stdin, c.WaitDelay = append(os.Environ(), roleVariable+"="+role), openTerminal(t, "secret"), time.Minute
			c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			if out, err := c.Output(); err != nil || strings.TrimSpace(string(out)) != want {
				t.Errorf("got %q, %v; want %q", out, err, want)
			}
		})
	}
}
