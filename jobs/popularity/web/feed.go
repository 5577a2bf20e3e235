package web

import (
	"context"
	"sync"
	"time"
)

// feeds holds one feed per view. Each event is built once for all clients, and a feed only runs while it has
// clients.
type feeds struct {
	sem    chan struct{} // semaphore that limits the total number of clients
	mu     sync.Mutex
	byView map[string]*feed
}

// feed holds the latest event of a view.
type feed struct {
	clients int // guarded by feeds.mu
	stop    context.CancelFunc

	mu    sync.Mutex
	event []byte        // nil until the first event
	next  chan struct{} // closed when a newer event is published
}

// join subscribes to the feed of a view. The first client starts the feed, which then publishes an event every
// interval until the last client leaves.
func (f *feeds) join(view string, event func(context.Context) []byte, interval time.Duration) *feed {
	f.mu.Lock()
	defer f.mu.Unlock()
	viewFeed := f.byView[view]
	if viewFeed == nil {
		ctx, stop := context.WithCancel(context.Background())
		viewFeed = newFeed(stop)
		if f.byView == nil {
			f.byView = map[string]*feed{}
		}
		f.byView[view] = viewFeed
		go viewFeed.run(ctx, event, interval)
	}
	viewFeed.clients++
	return viewFeed
}

func newFeed(stop context.CancelFunc) *feed { return &feed{stop: stop, next: make(chan struct{})} }

func (f *feeds) leave(view string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	viewFeed := f.byView[view]
	if viewFeed.clients--; viewFeed.clients == 0 {
		viewFeed.stop()
		delete(f.byView, view)
	}
}

func (f *feed) run(ctx context.Context, event func(context.Context) []byte, interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		if e := event(ctx); ctx.Err() == nil {
			f.publish(e)
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (f *feed) publish(event []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.event = event
	close(f.next)
	f.next = make(chan struct{})
}

// latest returns the latest event and a channel that is closed when a newer one is published.
func (f *feed) latest() (event []byte, next <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.event, f.next
}
