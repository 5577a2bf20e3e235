//go:build soak

package drive_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"weir/provision/workstation/runlog"
	"weir/testenv/child"
)

// moto is the PyPI package of an S3-compatible mock server.
const moto = "moto[server]==5.2.7"

// startS3 starts an S3 server with one bucket on the loopback interface, and returns its address.
func startS3(t *testing.T) string {
	t.Helper()
	bin := filepath.Join(t.TempDir(), "moto", "bin")
	for _, command := range [][]string{{"python3", "-m", "venv", filepath.Dir(bin)}, {filepath.Join(bin, "pip"), "install", "--quiet", moto}} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", command, err, out)
		}
	}
	const address = "127.0.0.1:45111"
	server := exec.Command(filepath.Join(bin, "moto_server"), "-H", "127.0.0.1", "-p", "45111")
	var out bytes.Buffer
	server.Stdout, server.Stderr = &out, &out
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Process.Kill(); _ = server.Wait() })
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(100 * time.Millisecond) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+"/states", nil)
		if err != nil {
			t.Fatal(err)
		}
		if resp, err := http.DefaultClient.Do(req); err == nil {
			resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return address
			}
		}
		if time.Now().After(deadline) {
			t.Fatalf("the server did not answer: %s", out.String())
		}
	}
}

func TestSharedStateInS3_Soak(t *testing.T) {
	address := startS3(t)
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true",
		"PATH":       filepath.Dir(child.Program(t, "pulumi")) + ":" + os.Getenv("PATH"),
		"HTTP_PROXY": "", "HTTPS_PROXY": "", "http_proxy": "", "https_proxy": "",
	} {
		t.Setenv(name, value)
	}
	url := "s3://states?region=us-east-1&use_path_style=true&endpoint=http://" + address
	testMoveTo(t, url)

	// Test locks: first one held by a teammate's run, then one left by a dead run.
	p := newProjectWithoutKeys(t)
	write(t, filepath.Join(p.Root, "Pulumi.yaml"), "name: weir\nruntime: go\nbackend: {url: '"+url+"'}\n")
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	lock := func(on string, pid int) {
		t.Helper()
		text := fmt.Sprintf(`{"pid":%d,"username":"anna","hostname":%q,"timestamp":"2026-01-02T03:04:05Z"}`, pid, on)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+"/states/.pulumi/locks/organization/weir/demo/it.json", strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	lock("runner-7", 7)
	s, _ = newStack(t, p, declare)
	if _, err := s.Plan(t.Context(), nil); err != nil {
		t.Errorf("a plan beside a colleague's run: %v", err)
	}
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "process 7 of user anna on runner-7") || !strings.Contains(err.Error(), "ops stack state unlock") {
		t.Errorf("got %v, want who has the stack", err)
	}
	if held, err := s.Store.Holder(t.Context()); err != nil || held == nil || held.HolderAlive {
		t.Errorf("Holder() = %v, %v", held, err)
	}
	if err := s.Store.Unlock(t.Context()); err != nil {
		t.Fatal(err)
	}
	if held, err := s.Store.Holder(t.Context()); err != nil || held != nil {
		t.Errorf("after Unlock, Holder() = %v, %v", held, err)
	}
	dead := exec.Command("true")
	if err := dead.Run(); err != nil {
		t.Fatal(err)
	}
	lock(host, dead.Process.Pid)
	s, _ = newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err == nil {
		t.Error("a run of which this computer has no log may be another computer's of that name")
	}
	log, err := p.Runs("demo").Begin(runlog.Begin{Command: "up", On: host, PID: dead.Process.Pid}, func() time.Time { return time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC) })
	if err != nil {
		t.Fatal(err)
	}
	log.Close()
	s, notes := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil || !strings.Contains(strings.Join(*notes, "\n"), "removed a stale lock left by a killed run") {
		t.Errorf("after a run that died here: %v, said %q", err, *notes)
	}

	// A killed run leaves pending operations in the state. The next plan must clear them and stay valid.
	object := func(method, content string) string {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, "http://"+address+"/states/.pulumi/stacks/weir/demo.json", strings.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "AWS key:secret")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v", method, resp.Status, err)
		}
		return string(text)
	}
	state := object(http.MethodGet, "")
	urn := regexp.MustCompile(`"urn": *"([^"]*pulumi:Stack[^"]*)"`).FindStringSubmatch(state)
	begun := fmt.Sprintf(`"pending_operations": [{"type": "creating", "resource": {"urn": %q, "custom": false, "type": "pulumi:pulumi:Stack"}}], "resources"`, urn[1])
	object(http.MethodPut, strings.Replace(state, `"resources"`, begun, 1))
	s, notes = newStack(t, p, declare)
	if _, err := s.Plan(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Up(t.Context(), nil); err != nil || !strings.Contains(strings.Join(*notes, "\n"), "an earlier run was killed") {
		t.Errorf("after a killed run: %v, said %q", err, *notes)
	}

	// A user with the old Pulumi.yaml must not be able to use the state left in the bucket.
	former, err := os.ReadFile(filepath.Join(p.Root, "Pulumi.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	to := "file://" + t.TempDir()
	s, _ = newStack(t, p, declare)
	if err := s.Move(t.Context(), to); err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, p, declare)
	if changes, err := s.Plan(t.Context(), nil); err != nil || changes.Any() || p.BackendURL("demo") != to {
		t.Errorf("after a move out of the bucket, a plan at %s has %v, %v", p.BackendURL("demo"), changes, err)
	}
	write(t, filepath.Join(p.Root, "Pulumi.yaml"), string(former))
	s, _ = newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "was moved to") {
		t.Errorf("with the former Pulumi.yaml got %v, want that the state was moved", err)
	}
}
