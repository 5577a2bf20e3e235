package distance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/testenv"
)

const (
	// dialVariable makes the test binary dial an address, and print the first line that it receives or the error.
	dialVariable = "WEIR_TEST_DISTANCE_DIAL"
	// holdVariable makes the test binary open a link, print its group, and wait for its standard input to end.
	holdVariable = "WEIR_TEST_DISTANCE_HOLD"

	// dropTimeout is how long a connection attempt must stay without a response to count as dropped.
	dropTimeout = time.Second
	// waitTimeout bounds the wait for something that happens immediately on an idle host.
	waitTimeout = 2 * time.Minute
)

func TestMain(m *testing.M) {
	switch {
	case os.Getenv(dialVariable) != "":
		fmt.Println(greeting(os.Getenv(dialVariable)))
	case os.Getenv(holdVariable) != "":
		hold()
	default:
		m.Run()
	}
}

func greeting(address string) string {
	timeout := dropTimeout
	if strings.HasSuffix(address, ":22") {
		timeout = waitTimeout
	}
	conn, err := net.DialTimeout("tcp", address, timeout)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return err.Error()
	}
	return line
}

func hold() {
	link, err := Open(0)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(firstGroup + link.relay.port())
	_, _ = os.Stdin.Read(make([]byte, 1))
}

func requireRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip(ErrNotRoot)
	}
}

func newMachine(t *testing.T) testenv.Machine {
	t.Helper()
	spec := testenv.Spec{
		Stack:      "testenv-distance",
		Name:       "far",
		Subnet:     "172.30.165.0/24",
		Address:    "172.30.165.11",
		KeysDir:    t.TempDir(),
		Disposable: true,
	}
	sweep := func() {
		if _, err := testenv.Sweep(context.WithoutCancel(t.Context()), spec.Stack); err != nil {
			t.Error(err)
		}
	}
	sweep() // a killed run may have left the machine
	t.Cleanup(sweep)
	m, err := testenv.Ensure(t.Context(), spec, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// wantGreeting dials an address from a child of a command behind the link.
func wantGreeting(t *testing.T, link *Link, address, want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", `"$0"; exit`, os.Args[0])
	cmd.Env = append(os.Environ(), dialVariable+"="+address)
	out, err := link.Wrap(cmd).CombinedOutput()
	if err != nil || !strings.Contains(string(out), want) {
		t.Errorf("dial %s: got %q and error %v, want %q", address, out, err, want)
	}
}

func TestLink_AdmitsOnlySSH(t *testing.T) {
	requireRoot(t)
	const roundTrip = 100 * time.Millisecond
	link, err := Open(roundTrip)
	if err != nil {
		t.Fatal(err)
	}
	m := newMachine(t) // its network is newer than the link
	sshd := m.Address + ":22"
	closedPort := m.Address + ":9092"

	wantGreeting(t, link, sshd, "SSH-2.0")
	wantGreeting(t, link, closedPort, "i/o timeout")
	if _, err := net.DialTimeout("tcp", closedPort, waitTimeout); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dial %s from the test: got %v, want a refusal by the machine", closedPort, err)
	}
	wantGreeting(t, nil, sshd, "SSH-2.0")
	if _, err := m.Exec(t.Context(), "systemctl", "stop", "ssh.service"); err != nil {
		t.Fatal(err)
	}
	wantGreeting(t, link, sshd, "connection reset")

	want := map[string]int{m.Address: 2}
	if got := link.Connections(); !maps.Equal(got, want) {
		t.Errorf("got the connections %v, want %v", got, want)
	}
	if err := link.Close(); err != nil {
		t.Error(err)
	}
	if got := countRules(t, fmt.Sprint(firstGroup+link.relay.port())); got != 0 {
		t.Errorf("after Close: got %d rules, want none", got)
	}
}

func TestOpen_RemovesRulesAfterKill(t *testing.T) {
	requireRoot(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), holdVariable+"=1")
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var group string
	if _, err := fmt.Fscanln(stdout, &group); err != nil {
		t.Fatal(err)
	}
	if got := countRules(t, group); got != 2 {
		t.Errorf("got %d rules, want 2", got)
	}
	if err := syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // reports the kill
	deadline := time.Now().Add(waitTimeout)
	for countRules(t, group) > 0 {
		if time.Now().After(deadline) {
			t.Fatalf("got rules for group %s after %s, want none", group, waitTimeout)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func countRules(t *testing.T, group string) int {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "iptables-save").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Count(string(out), "--gid-owner "+group)
}
