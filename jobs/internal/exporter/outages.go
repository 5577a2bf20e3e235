package exporter

import (
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

const (
	// pingInterval is shorter than any restart of a broker. A restart often fits between two polls.
	pingInterval = time.Second
	// settleTime is how long partitions are counted at each ping after a broker was lost or has returned. It exceeds the
	// default session timeouts (9 s with KRaft, 18 s with ZooKeeper), after which a crashed broker leaves the ISRs.
	settleTime = 30 * time.Second
	// maxRejections is the number of consecutive rejected connections after which a broker is pinged only once per poll
	// interval, so that invalid credentials do not flood its log. A broker that shuts down can reject one too.
	maxRejections = 3
)

// recentValues holds the distinct values that were observed within span of the latest observation. It is safe for
// concurrent use.
type recentValues struct {
	span time.Duration
	mu   sync.Mutex
	seen map[int]time.Time
}

func (r *recentValues) add(now time.Time, value int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.After(r.seen[value]) {
		r.seen[value] = now
	}
	maps.DeleteFunc(r.seen, func(_ int, at time.Time) bool { return now.Sub(at) > r.span })
}

// bounds returns the lowest and the highest value. ok is false before the first observation.
func (r *recentValues) bounds() (lowest, highest int, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	values := slices.Sorted(maps.Keys(r.seen))
	if len(values) == 0 {
		return 0, 0, false
	}
	return values[0], values[len(values)-1], true
}

// recentHealth keeps the cluster's health for two poll intervals, so that a scrape reports an outage that has already
// ended. Its values cover the whole cluster, because values per broker would make consecutive restarts look simultaneous.
type recentHealth struct{ brokersUp, offline, underReplicated *recentValues }

func newRecentHealth(interval time.Duration) recentHealth {
	values := func() *recentValues { return &recentValues{span: 2 * interval, seen: map[int]time.Time{}} }
	return recentHealth{values(), values(), values()}
}

// addPartitions records the partitions of c, which may be nil.
func (h recentHealth) addPartitions(now time.Time, c *Cluster) {
	if c != nil {
		h.offline.add(now, c.Offline)
		h.underReplicated.add(now, c.UnderReplicated)
	}
}

// pinger detects the outages between polls. It needs a separate watcher, because a poll can block a connection for seconds.
type pinger struct {
	watcher *watcher
	health  recentHealth
	states  map[*broker]*pingState
	// changed is when a broker was last lost or returned.
	changed time.Time
}

// pingState is the result of a broker's latest pings.
type pingState struct {
	// upSince is zero while the broker is unreachable.
	upSince, pinged time.Time
	rejections      int
}

func newPinger(w *watcher, health recentHealth) *pinger {
	p := &pinger{watcher: w, health: health, states: map[*broker]*pingState{}}
	for _, b := range w.brokers {
		p.states[b] = &pingState{}
	}
	return p
}

// pingAll records how many brokers are reachable and, if that has changed recently, the unhealthy partitions.
func (p *pinger) pingAll(now time.Time) {
	before := p.reachable()
	var wg sync.WaitGroup
	for b, state := range p.states {
		if state.rejections < maxRejections || now.Sub(state.pinged) >= p.watcher.settings.Interval {
			wg.Go(func() { state.record(now, p.ping(b)) })
		}
	}
	wg.Wait()
	up := p.reachable()
	p.health.brokersUp.add(now, len(up))
	if !slices.Equal(up, before) {
		p.changed = now
	}
	if len(up) == 0 || now.Sub(p.changed) > settleTime {
		return
	}
	// A starting broker has incomplete metadata.
	oldest := slices.MinFunc(up, func(a, b *broker) int { return p.states[a].upSince.Compare(p.states[b].upSince) })
	if metadata, err := withConn(p.watcher, oldest, p.watcher.metadata); err == nil {
		p.health.addPartitions(now, clusterOf(metadata))
	}
}

func (p *pinger) reachable() []*broker {
	return slices.DeleteFunc(slices.Clone(p.watcher.brokers), func(b *broker) bool { return p.states[b].upSince.IsZero() })
}

// ping sends the cheapest request that the broker supports.
func (p *pinger) ping(b *broker) error {
	_, err := withConn(p.watcher, b, func(conn *sarama.Broker) (any, error) {
		if !p.watcher.config.Version.IsAtLeast(sarama.V0_10_0_0) {
			return p.watcher.metadata(conn)
		}
		return conn.ApiVersions(&sarama.ApiVersionsRequest{})
	})
	return err
}

func (s *pingState) record(now time.Time, err error) {
	s.pinged = now
	var netErr *net.OpError
	switch {
	case err == nil:
		s.rejections = 0
		if s.upSince.IsZero() {
			s.upSince = now
		}
	case errors.As(err, &netErr) && (netErr.Op == "dial" || netErr.Timeout()):
		s.upSince, s.rejections = time.Time{}, 0
	default:
		s.upSince, s.rejections = time.Time{}, s.rejections+1
	}
}
