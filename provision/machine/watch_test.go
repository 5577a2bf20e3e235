package machine

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/remote"
)

// scriptedMachine calls a function instead of every script.
type scriptedMachine struct {
	remote.Runner
	run func(remote.Script)
}

func (m scriptedMachine) Run(_ context.Context, s remote.Script) (remote.Result, error) {
	m.run(s)
	return remote.Result{}, nil
}

type memoryPack struct{ *bytes.Reader }

func (memoryPack) Close() error { return nil }

func releasePlan(machine string) Plan {
	r := Release{Name: "kafka", Version: "1", Digest: strings.Repeat("a", 64)}
	return Plan{Machine: machine, Steps: []Step{{Action: Create, Kind: "release", Target: "kafka 1", release: &r}}}
}

// wantActivities compares the watcher's activity with want, in the middle of successive intervals.
func wantActivities(t *testing.T, w *Watcher, interval time.Duration, want ...string) {
	t.Helper()
	for _, text := range want {
		time.Sleep(interval / 2)
		a, _ := w.Current()
		if got := strings.TrimPrefix(a.Machine+": "+a.Text, ": "); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
		time.Sleep(interval / 2)
	}
}

func TestWatcher_AddsUpUploads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, interval = 3 << 20, 10 * time.Second
		packs := func(context.Context, Release) (Pack, error) {
			open := func() (io.ReadSeekCloser, error) { return memoryPack{bytes.NewReader(make([]byte, size))}, nil }
			return Pack{Size: size, Open: open}, nil
		}
		ctx, w := Watch(t.Context())
		var wg sync.WaitGroup
		for name, perInterval := range map[string]int64{"m1": 2 << 20, "m2": 1 << 20} {
			on := scriptedMachine{run: func(s remote.Script) {
				s.Line("begin 0")
				for {
					if n, _ := io.CopyN(io.Discard, s.Stdin, perInterval); n == 0 {
						break
					}
					time.Sleep(interval)
				}
				s.Line("done 0")
			}}
			wg.Go(func() {
				if err := Apply(ctx, on, releasePlan(name), Stage, packs, nil); err != nil {
					t.Error(err)
				}
			})
		}
		wantActivities(t, w, interval,
			"uploading kafka 1 to 2 machines: 3 MiB of 6 MiB",
			"m2: uploading kafka 1: 5 MiB of 6 MiB",
			"m2: create release kafka 1",
			"")
		wg.Wait()
	})
}

func TestWatcher_NamesLockAndHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 4 * time.Second
		on := scriptedMachine{run: func(s remote.Script) {
			for _, line := range []string{
				"begin 0",
				"locked E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 512 (python3)",
				"locked ",
				"unlocked",
				"done 0",
			} {
				s.Line(line)
				time.Sleep(interval)
			}
		}}
		ctx, w := Watch(t.Context())
		plan := Plan{Machine: "db-2", Steps: []Step{{Action: Create, Kind: "package", Target: "java", pack: &jre}}}
		var wg sync.WaitGroup
		wg.Go(func() {
			if err := Apply(ctx, on, plan, Stage, nil, nil); err != nil {
				t.Error(err)
			}
		})
		wantActivities(t, w, interval,
			"", // the step is not slow yet
			"db-2: waiting for the dpkg lock, held by process 512 (python3)",
			"db-2: waiting for the package manager's lock",
			"db-2: create package java",
			"")
		wg.Wait()
	})
}

func TestApply_NamesFailedReleaseOnce(t *testing.T) {
	packs := func(context.Context, Release) (Pack, error) { return Pack{}, errors.New("release kafka 1: no route") }
	err := Apply(t.Context(), scriptedMachine{}, releasePlan("m1"), Stage, packs, nil)
	if want := "machine m1: release kafka 1: no route"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
