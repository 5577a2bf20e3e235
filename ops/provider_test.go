package main

import (
	"bufio"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/provision/workstation/programs"
)

func TestProvider_ExitsWithEngine(t *testing.T) {
	engine, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections but never responds
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	output := filepath.Join(t.TempDir(), "port")
	// The shell plays the engine: it starts the provider, prints its PID and waits.
	cmd := exec.Command("sh", "-c", `"$0" "$1" >"$2" & echo $!; wait`, programs.Provider, engine.Addr().String(), output)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(stdout).ReadString('\n')
	pid, err2 := strconv.Atoi(strings.TrimSpace(line))
	if err != nil || err2 != nil {
		t.Fatalf("got %q, %v: no process", line, err)
	}
	running := func() bool { // a zombie counts as exited, even if it is never reaped
		stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
		return err == nil && !strings.Contains(string(stat), ") Z ")
	}
	t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
	for end := time.Now().Add(time.Minute); running(); time.Sleep(100 * time.Millisecond) { // the provider prints its port once it serves
		if port, _ := os.ReadFile(output); len(port) > 0 {
			break
		} else if time.Now().After(end) {
			t.Fatal("the provider did not start within a minute")
		}
	}
	time.Sleep(1500 * time.Millisecond) // the provider must not exit before its engine
	if !running() {
		t.Fatal("the provider ended before its engine")
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	for end := time.Now().Add(20 * time.Second); running(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the provider works on 20 s after its engine was killed")
		}
	}
}
