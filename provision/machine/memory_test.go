package machine_test

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/provision/machine"
	"weir/provision/remote/remotetest"
)

// endless is a synthetic pack whose content is generated on the fly, so it uses no memory or disk space.
type endless struct{ *io.SectionReader }

func (endless) Close() error { return nil }

// pattern is an io.ReaderAt that repeats the bytes 0 to 255 forever.
type pattern struct{}

func (pattern) ReadAt(p []byte, off int64) (int, error) {
	for i := range p {
		p[i] = byte(off + int64(i))
	}
	return len(p), nil
}

// TestApply_StreamsReleaseInConstantMemory uploads a 192 MiB release to two machines concurrently, over real SSH
// connections.
func TestApply_StreamsReleaseInConstantMemory(t *testing.T) {
	const (
		size = 192 << 20
		// maxHeap is well above what two connections, some garbage and the test itself need (4 to 8 MB in
		// practice), and well below the size of one release.
		maxHeap = 32 << 20
	)
	want := machine.State{Cluster: "c", Component: "big", Releases: []machine.Release{
		{Name: "big", Version: "1", Digest: fmt.Sprintf("%064d", 1), Root: "/opt/weir/big"},
	}}
	packs := func(context.Context, machine.Release) (machine.Pack, error) {
		return machine.Pack{Size: size, Open: func() (io.ReadSeekCloser, error) {
			return endless{io.NewSectionReader(pattern{}, 0, size)}, nil
		}}, nil
	}
	var arrived atomic.Int64
	var group errgroup.Group
	peak := watchHeap(t)
	for _, name := range []string{"weir-1", "weir-2"} {
		server := remotetest.Start(t, remotetest.Config{Name: name})
		server.InjectFault(remotetest.DiscardInput(&arrived))
		client := remotetest.Dial(t, server)
		group.Go(func() error {
			return machine.Apply(t.Context(), client, machine.Diff(name, want, machine.Observed{}), machine.Stage, packs, nil)
		})
	}
	err := group.Wait()
	if got := peak(); got > maxHeap {
		t.Errorf("%d MB of heap for two streams of %d MB, want %d MB at most", got>>20, size>>20, maxHeap>>20)
	}
	if got := arrived.Load(); err != nil || got < 2*size {
		t.Errorf("%d bytes have arrived, %v; want 2 releases of %d", got, err, size)
	}
}

// watchHeap tracks the peak heap usage until peak is called.
func watchHeap(t *testing.T) (peak func() uint64) {
	t.Helper()
	var maxHeap atomic.Uint64
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		var m runtime.MemStats
		for {
			select {
			case <-tick.C:
				runtime.GC() // exclude garbage from the measurement
				runtime.ReadMemStats(&m)
				maxHeap.Store(max(maxHeap.Load(), m.HeapAlloc))
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() uint64 {
		cancel()
		<-ended
		return maxHeap.Load()
	}
}
