package testenv

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"golang.org/x/crypto/ssh"
)

const leasedAddress = "172.30.203.11"

func testLeaseSpec() LeaseSpec {
	return LeaseSpec{Stack: "testenv-lease", Subnet: netip.MustParsePrefix("172.30.203.0/24")}
}

func releaseAtEnd(t *testing.T, l *Lease) {
	t.Cleanup(func() {
		if err := l.Release(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func leasedMachine(t *testing.T, ctx context.Context, l *Lease, port int) Machine {
	return ensure(t, ctx, Spec{Stack: l.spec.Stack, Name: "m1", Subnet: l.spec.Subnet.String(), Address: leasedAddress, KeysDir: t.TempDir(), PublishedPort: port})
}

// forwardingLease returns a lease as if the engine were remote.
func forwardingLease(t *testing.T, ctx context.Context, s LeaseSpec) *Lease {
	l := &Lease{Network: networkName(s.Stack), spec: s, engine: testEngine(t, ctx)}
	l.held, l.end = context.WithCancel(ctx)
	releaseAtEnd(t, l)
	if err := errors.Join(l.create(ctx, debian.imageRef(), false), l.start(ctx), l.createNetwork(ctx), l.joinNetwork(ctx)); err != nil {
		t.Fatal(err)
	}
	return l
}

// awaitMachine calls step until the machine has the wanted status.
func awaitMachine(t *testing.T, ctx context.Context, m Machine, want func(Status) bool, step func(context.Context) ([]string, error)) {
	t.Helper()
	for {
		if step != nil {
			if _, err := step(ctx); err != nil {
				t.Fatal(err)
			}
		}
		if s, err := Inspect(ctx, m.Stack, m.Name); err == nil && want(s) {
			return
		} else if pause(ctx, bootPoll) != nil {
			t.Fatalf("got %+v, %v, want another status", s, err)
		}
	}
}

func isGone(s Status) bool { return !s.Exists }

func TestLease_HasOneHolder(t *testing.T) {
	ctx, won := testContext(t), make(chan *Lease, 4)
	var group sync.WaitGroup
	for range cap(won) {
		group.Go(func() {
			if l, err := AcquireLease(ctx, testLeaseSpec(), nil); err == nil {
				releaseAtEnd(t, l)
				won <- l
			} else if !errors.As(err, new(*ForeignError)) {
				t.Errorf("got %v, want a ForeignError", err)
			}
		})
	}
	if group.Wait(); len(won) != 1 {
		t.Errorf("got %d holders, want 1", len(won))
	}
}

func TestLease_StopsMachinesAfterFaults(t *testing.T) {
	ctx := testContext(t)
	l, err := AcquireLease(ctx, testLeaseSpec(), nil)
	if err != nil {
		t.Fatal(err)
	}
	releaseAtEnd(t, l)
	m := leasedMachine(t, ctx, l, 0)
	if err := m.Kill(ctx); err != nil {
		t.Fatal(err)
	}
	awaitMachine(t, ctx, m, func(s Status) bool { return s.Exists && !s.Running }, SweepLeases)
	if err := errors.Join(m.Start(ctx), m.Cut(ctx)); err != nil {
		t.Fatal(err)
	}
	l.end()
	awaitMachine(t, ctx, m, func(s Status) bool { return !s.Running }, nil)
	awaitMachine(t, ctx, m, isGone, SweepLeases)
}

func TestLease_ForwardsPorts(t *testing.T) {
	const port = 24010
	ctx := testContext(t)
	l := forwardingLease(t, ctx, testLeaseSpec())
	if err := l.Forward(port, leasedAddress); err != nil {
		t.Fatal(err)
	}
	wantEcho(t, leasedMachine(t, ctx, l, port), net.JoinHostPort(loopback.String(), fmt.Sprint(port)))
}

func TestLease_OutlivesItsHolders(t *testing.T) {
	ctx, spec := testContext(t), testLeaseSpec()
	spec.Idle = time.Hour
	first, err := AcquireLease(ctx, spec, nil)
	if err != nil {
		t.Fatal(err)
	}
	releaseAtEnd(t, first)
	first.Leave()
	for range 2 {
		if removed, err := SweepLeases(ctx); err != nil || slices.Contains(removed, spec.Stack) {
			t.Fatalf("got the removed stacks %v and error %v, want the lease to remain", removed, err)
		}
		next, err := JoinLease(ctx, first.ID(), spec.Stack)
		if err != nil {
			t.Fatal(err)
		}
		next.Leave()
	}
	if err := RemoveLease(ctx, first.ID()); err != nil {
		t.Fatal(err)
	}
	if _, err := JoinLease(ctx, first.ID(), spec.Stack); !errors.Is(err, ErrLeaseEnded) {
		t.Errorf("got %v, want ErrLeaseEnded", err)
	}
}

func TestLease_EndsWhenIdle(t *testing.T) {
	ctx := testContext(t)
	l := &Lease{spec: testLeaseSpec(), engine: testEngine(t, ctx)}
	l.spec.Idle = time.Second
	l.held, l.end = context.WithCancel(ctx)
	releaseAtEnd(t, l)
	if err := l.create(ctx, debian.imageRef(), false); err != nil {
		t.Fatal(err)
	}
	if _, err := l.engine.api.ContainerStart(ctx, l.id, client.ContainerStartOptions{}); err != nil {
		t.Fatal(err)
	}
	for !errors.Is(CheckLease(ctx, l.id), ErrLeaseEnded) {
		if err := pause(ctx, bootPoll); err != nil {
			t.Fatalf("got a running lease, want it to end: %v", err)
		}
	}
}

func wantEcho(t *testing.T, m Machine, address string) {
	key, keyErr := ensureKey(m.PrivateKeyFile, "")
	host, _, _, _, err := ssh.ParseAuthorizedKey([]byte(m.HostKey))
	if err = errors.Join(keyErr, err); err != nil {
		t.Fatal(err)
	}
	c, err := ssh.Dial("tcp", address, &ssh.ClientConfig{User: "root", Auth: []ssh.AuthMethod{ssh.PublicKeys(key.signer)}, HostKeyCallback: ssh.FixedHostKey(host)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	session, err := c.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	sent := make([]byte, 16<<20)
	rand.Read(sent)
	session.Stdin = bytes.NewReader(sent)
	if got, err := session.Output("cat"); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("got %d bytes, %v, want the %d that were sent", len(got), err, len(sent))
	}
}

func TestLease_CopiesSharedFiles(t *testing.T) {
	ctx, spec := testContext(t), testLeaseSpec()
	spec.Shared = t.TempDir()
	l, file := forwardingLease(t, ctx, spec), filepath.Join(spec.Shared, "file")
	if err := errors.Join(os.WriteFile(file, []byte("old"), 0o644), l.CopyIn(ctx, "file"), l.CopyIn(ctx, "absent")); err != nil {
		t.Fatal(err)
	}
	writer, err := l.run(ctx, "flock", SharedDir, "sh", "-c", "echo; head -c 4 >>"+SharedDir+"/file")
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	_, locked := writer.Reader.ReadByte()
	err = errors.Join(locked, l.CopyOut(ctx, "file", func() { fmt.Fprint(writer.Conn, " new") }))
	if got, _ := os.ReadFile(file); err != nil || string(got) != "old new" {
		t.Errorf(`got %q, %v, want "old new"`, got, err)
	}
}
