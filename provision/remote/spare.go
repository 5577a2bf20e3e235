package remote

import (
	"context"
	"slices"
	"sync"
	"time"

	"weir/provision/remote/timeout"
)

const (
	// sparesPerUser covers the scripts that a gate runs concurrently, and the two round trips that replace a spare.
	sparesPerUser = 3
	// spareLifetime ends the shells of a command that has stopped running scripts.
	spareLifetime = 30 * time.Second
)

// spares holds sessions whose loader is waiting for a script. A script takes three round trips in a new session,
// because sshd accepts no input before it has confirmed the channel and then the command. In a spare, it takes one.
//
// Only a distant machine gets spares, because each unused one costs it a shell and a line in sudo's log. The zero
// value has none.
type spares struct {
	mu       sync.Mutex
	waiting  []*spare
	disabled bool
}

type spare struct {
	*session
	// cancel ends the attempts to open the session.
	cancel context.CancelFunc
	expiry *time.Timer
}

// accepts reports whether a spare can run a task. sudo would time out while it waits for a password.
func accepts(t task) bool { return t.tag != "" && t.become.password == "" }

// refill starts spares for further tasks like t.
func (p *spares) refill(ctx context.Context, c *Client, t task) {
	if !accepts(t) || !timeout.Distant(ctx, c.host.bareAddress()) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	missing := sparesPerUser
	for _, s := range p.waiting {
		if s.task.shown == t.shown {
			missing--
		}
	}
	if p.disabled {
		return
	}
	for range min(missing, maxSessions-c.sessions.count()) {
		opening, cancel := context.WithCancel(context.Background())
		tag := newTag()
		s := &spare{c.launch(opening, task{command: t.become.loader(tag), shown: t.shown, tag: tag}), cancel, nil}
		s.expiry = time.AfterFunc(spareLifetime, func() {
			if p.remove(func(other *spare) bool { return other == s }) != nil {
				s.close()
			}
		})
		p.waiting = append(p.waiting, s)
	}
}

// take returns a started session for t, or nil. It waits for a spare that is still starting, which is ahead of a new
// session.
func (p *spares) take(ctx context.Context, t task) *session {
	for accepts(t) && ctx.Err() == nil {
		s := p.remove(func(s *spare) bool { return s.task.shown == t.shown })
		if s == nil {
			break
		}
		s.expiry.Stop()
		select {
		case <-s.opened:
			if s.openErr == nil && len(s.ended) == 0 {
				s.cancel()
				t.command, t.tag = s.task.command, s.task.tag
				s.task = t
				return s.session
			}
		case <-ctx.Done():
		}
		s.close()
	}
	return nil
}

// remove removes and returns the oldest spare that matches, or nil.
func (p *spares) remove(matches func(*spare) bool) *spare {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.waiting, matches)
	if i < 0 {
		return nil
	}
	s := p.waiting[i]
	p.waiting = slices.Delete(p.waiting, i, i+1)
	return s
}

// disable closes the spares for good, because sshd allows few sessions or the connection has ended.
func (p *spares) disable() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.waiting {
		s.expiry.Stop()
		s.close()
	}
	p.waiting, p.disabled = nil, true
}

// close ends an unused spare in the background. Its loader exits at the end of its input.
func (s *spare) close() {
	s.cancel()
	go func() {
		<-s.opened
		if s.ssh != nil {
			_ = s.ssh.Close()
			s.client.sessions.closed(false)
		}
	}()
}
