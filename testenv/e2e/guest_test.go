package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"weir/provision/release"
)

// guest is a shell in a directory outside the checkout, whose bin is on the PATH. $REPO is the checkout.
type guest struct {
	dir string
	// prefix is the command that runs the shell.
	prefix []string
}

// newGuest returns root's shell, with a copy of the examples. It must run as root, which can switch to another user.
func newGuest(t *testing.T) guest {
	t.Helper()
	dir, err := os.MkdirTemp("", "weir-guest-") // other users cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	g := guest{dir, []string{"env", "REPO=" + repositoryOf(t), "PATH=" + dir + "/bin:" + os.Getenv("PATH")}}
	g.must(t, 0, `chmod 755 . && cp -R "$REPO/docs/examples/." . && mkdir bin && install -d -o nobody home`)
	return g
}

// asNobody returns a shell with an empty environment. groups is an option of setpriv.
func (g guest) asNobody(groups string) guest {
	return guest{g.dir, []string{
		"setpriv", "--reuid=nobody", "--regid=nogroup", groups,
		"env", "-i", "HOME=" + g.dir + "/home", "USER=nobody", "PATH=" + g.dir + "/bin:/usr/bin:/bin", "WEIR_SLOW=" + busyHost,
	}}
}

// in returns the shell in a subdirectory, with more variables.
func (g guest) in(dir string, variables ...string) guest {
	return guest{filepath.Join(g.dir, dir), slices.Concat(g.prefix, variables)}
}

// must runs a command line, checks its exit code, and returns its output.
func (g guest) must(t *testing.T, code int, line string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), opsTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, g.prefix[0], slices.Concat(g.prefix[1:], []string{"sh", "-ec", line})...)
	cmd.Dir, cmd.WaitDelay = g.dir, time.Second
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%s: got %v, want exit code %d\n%s", line, err, code, out)
	}
	return string(out)
}

// edit replaces pairs of old and new strings in a file.
func (g guest) edit(t *testing.T, name string, pairs ...string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(g.dir, name))
	if err == nil {
		err = os.WriteFile(filepath.Join(g.dir, name), []byte(rewritten(t, string(text), pairs...)), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// withoutRoute installs ops and Kafka, and returns an ordinary user's shell in a network namespace. As with Docker Desktop, it
// reaches only the engine's socket and the ports that weir's containers publish.
func (g guest) withoutRoute(t *testing.T) guest {
	t.Helper()
	return g.withEngine(t).isolated(t, func(ctx context.Context, ready chan<- error) {
		ready <- nil
		relayPublishedPorts(ctx)
	})
}

// withEngine installs ops and Kafka, and returns the shell of an ordinary user who may use the engine.
func (g guest) withEngine(t *testing.T) guest {
	t.Helper()
	g.in(".", "SHARED="+release.Shared()).must(t, 0, `cp -R "$REPO/bin/ops" "$REPO/bin/pulumi-resource-weir" "$REPO/bin/jobs" bin/
mkdir fetch && cd fetch && ops init demo --containers 1 --zookeeper=false && ops stack fetch --to ../fetched && cd .. && chmod -R a+rX bin fetched
mkdir -p "home/cache/${SHARED##*/}" && find "$SHARED" -name 'kafka-4.4.0.jsa' -exec cp {} "home/cache/${SHARED##*/}" ';' && chown -R nobody home`)
	var socket unix.Stat_t
	if err := unix.Stat("/var/run/docker.sock", &socket); err != nil {
		t.Fatal(err)
	}
	return g.asNobody(fmt.Sprint("--groups=", socket.Gid)).in(".", "WEIR_FETCHED="+g.dir+"/fetched", "WEIR_CACHE="+g.dir+"/home/cache")
}

// isolated returns the shell in a network namespace that lasts until serve returns. serve runs in that namespace.
func (g guest) isolated(t *testing.T, serve func(ctx context.Context, ready chan<- error)) guest {
	var path string
	ready := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread exits with the goroutine
		path = fmt.Sprintf("/proc/%d/task/%d/ns/net", os.Getpid(), unix.Gettid())
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			err = enableLoopback()
		}
		if err != nil {
			ready <- err
			return
		}
		serve(t.Context(), ready)
	}()
	if err := <-ready; err != nil {
		t.Fatal("create a network namespace:", err)
	}
	return guest{g.dir, append([]string{"nsenter", "--net=" + path}, g.prefix...)}
}

func enableLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, _ := unix.NewIfreq("lo") // only a long name is invalid
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}

var publishedAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// relayPublishedPorts listens in its thread's namespace. Other goroutines run in the host's, so they can reach Docker's ports.
func relayPublishedPorts(ctx context.Context) {
	for open := map[string]net.Listener{}; ctx.Err() == nil || len(open) > 0; time.Sleep(500 * time.Millisecond) {
		ports, _ := exec.CommandContext(ctx, "docker", "ps", "--filter", "label=weir.stack", "--format", "{{.Ports}}").Output()
		published := publishedAddress.FindAllString(string(ports), -1)
		for address, listener := range open {
			if !slices.Contains(published, address) {
				_ = listener.Close()
				delete(open, address)
			}
		}
		for _, address := range published {
			if listener, err := net.Listen("tcp", address); err == nil { // it fails if it is already open
				open[address] = listener
				go relayToHost(listener, "tcp", address)
			}
		}
	}
}

func relayToHost(listener net.Listener, network, address string) {
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	for inside, err := listener.Accept(); err == nil; inside, err = listener.Accept() {
		if outside, err := net.DialTimeout(network, address, commandTimeout); err != nil {
			_ = inside.Close()
		} else {
			go pipe(inside, outside)
			go pipe(outside, inside)
		}
	}
}
