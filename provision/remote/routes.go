package remote

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"weir/provision/remote/timeout"
)

const (
	// directTimeout limits a direct connection attempt. An address on the same network responds within
	// milliseconds, while one behind a firewall never does.
	directTimeout = time.Second
	// directHeadStart is how long the tunnels wait for a direct attempt, as in Happy Eyeballs (RFC 8305). It saves the
	// login on a local network. Once a host has needed a tunnel, its other ports get no head start.
	directHeadStart = 50 * time.Millisecond
)

// Tunnel dials from a machine.
type Tunnel interface {
	Dialer
	// Machine returns the machine's name, which must not be empty.
	Machine() string
}

// route is the name of the machine that tunnels a connection, or directRoute.
type route string

const directRoute route = ""

// Routes remembers how this host has reached each address. The zero value is ready to use, and safe for concurrent use.
type Routes struct {
	// worked maps an address to the route that last worked.
	worked sync.Map
	// dropped holds the addresses whose last direct attempt timed out.
	dropped sync.Map
	// tunneledHosts holds the hosts that were reached through a tunnel.
	tunneledHosts sync.Map
}

// Via returns a dialer that connects directly if possible, and otherwise through any of the machines. Passing several
// machines keeps the cluster reachable if one of them is down.
func (r *Routes) Via(direct Dialer, through ...Tunnel) *FallbackDialer {
	return &FallbackDialer{routes: r, direct: direct, tunnels: through}
}

// Tunneled reports whether the connections to address go through a machine.
func (r *Routes) Tunneled(address string) bool {
	last, known := r.last(address)
	return known && last != directRoute
}

func (r *Routes) last(address string) (route, bool) {
	found, known := r.worked.Load(address)
	if !known {
		return directRoute, false
	}
	return found.(route), true
}

func (r *Routes) remember(address string, worked route) {
	r.worked.Store(address, worked)
	if worked == directRoute {
		r.tunneledHosts.Delete(hostOf(address))
	} else {
		r.tunneledHosts.Store(hostOf(address), true)
	}
}

func (r *Routes) headStart(address string) time.Duration {
	if _, tunneled := r.tunneledHosts.Load(hostOf(address)); tunneled {
		return 0
	}
	return directHeadStart
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // the dialer reports an invalid address
	return host
}

// FallbackDialer dials cluster addresses directly if possible, and otherwise through SSH tunnels to the machines. It
// is safe for concurrent use.
type FallbackDialer struct {
	routes  *Routes
	direct  Dialer
	tunnels []Tunnel
}

var _ Dialer = (*FallbackDialer)(nil)

// DialContext connects to address. It tries the route that worked last, and then all others concurrently, so that
// neither a firewall that drops packets nor a machine that is down adds a delay. Errors are of type *NoRouteError.
func (d *FallbackDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	r := &race{FallbackDialer: d, network: network, address: address, failures: map[route]error{}}
	untried := d.all()
	if last, known := d.routes.last(address); known && slices.Contains(untried, last) {
		conn, err := r.dial(ctx, last)
		if err == nil {
			return conn, nil
		}
		r.failures[last] = err
		if ctx.Err() != nil || absent(err) {
			return nil, r.err()
		}
		untried = slices.DeleteFunc(untried, func(other route) bool { return other == last })
	}
	return r.run(ctx, untried)
}

// all returns the direct route, followed by the tunnels.
func (d *FallbackDialer) all() []route {
	all := []route{directRoute}
	for _, t := range d.tunnels {
		all = append(all, route(t.Machine()))
	}
	return all
}

// race is one call of DialContext.
type race struct {
	*FallbackDialer
	network, address string

	results  chan dialResult
	pending  []route
	failures map[route]error
}

type dialResult struct {
	route route
	conn  net.Conn
	err   error
}

// run dials the routes concurrently, and returns the first connection. The direct route, if present, is the first.
func (r *race) run(ctx context.Context, waiting []route) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r.results = make(chan dialResult, len(waiting))
	defer func() { go r.closeLosers() }()

	var headStart <-chan time.Time
	if slices.Contains(waiting, directRoute) {
		r.start(context.WithoutCancel(ctx), directRoute) // closeLosers records its result even if a tunnel is faster
		waiting = waiting[1:]
		headStart = time.After(r.routes.headStart(r.address))
	}
	for {
		if headStart == nil {
			r.start(ctx, waiting...)
			waiting = nil
		}
		if len(waiting) == 0 && r.decided() {
			return nil, r.err()
		}
		select {
		case <-headStart:
			headStart = nil
		case <-ctx.Done():
			for _, unfinished := range r.pending {
				r.failures[unfinished] = context.Cause(ctx)
			}
			return nil, r.err()
		case result := <-r.results:
			r.pending = slices.DeleteFunc(r.pending, func(other route) bool { return other == result.route })
			if result.err == nil {
				r.routes.remember(r.address, result.route)
				return result.conn, nil
			}
			r.failures[result.route] = result.err
			if result.route == directRoute && absent(result.err) {
				return nil, r.err()
			}
			headStart = nil
		}
	}
}

func (r *race) start(ctx context.Context, routes ...route) {
	for _, one := range routes {
		r.pending = append(r.pending, one)
		go func() {
			conn, err := r.dial(ctx, one)
			r.results <- dialResult{route: one, conn: conn, err: err}
		}()
	}
}

func (r *race) dial(ctx context.Context, over route) (net.Conn, error) {
	if over != directRoute {
		i := slices.IndexFunc(r.tunnels, func(t Tunnel) bool { return route(t.Machine()) == over })
		return r.tunnels[i].DialContext(ctx, r.network, r.address)
	}
	ctx, cancel := timeout.Limit(ctx, directTimeout)
	defer cancel()
	conn, err := r.direct.DialContext(ctx, r.network, r.address)
	if timedOut(err) {
		r.routes.dropped.Store(r.address, true)
	} else {
		r.routes.dropped.Delete(r.address)
	}
	return conn, timeout.Cause(ctx, err)
}

// decided reports whether the pending attempts are not worth waiting for. A poll of a stopped server behind a firewall
// would otherwise wait for directTimeout each time.
func (r *race) decided() bool {
	if len(r.pending) == 0 {
		return true
	}
	_, dropped := r.routes.dropped.Load(r.address)
	onlyDirect := slices.Equal(r.pending, []route{directRoute})
	return onlyDirect && dropped && slices.ContainsFunc(r.errors(), refusedByTarget)
}

// closeLosers closes the connections that arrive after the race has ended. Later dials prefer a direct one.
func (r *race) closeLosers() {
	for range r.pending {
		late := <-r.results
		if late.err != nil {
			continue
		}
		if late.route == directRoute {
			r.routes.remember(r.address, directRoute)
		}
		_ = late.conn.Close() // nothing was written
	}
}

// errors returns the failures in the order of the routes.
func (r *race) errors() []error {
	var failed []error
	for _, one := range r.all() {
		if err := r.failures[one]; err != nil {
			failed = append(failed, err)
		}
	}
	return failed
}

func (r *race) err() error {
	failed := r.errors()
	if len(failed) > 1 {
		failed = slices.DeleteFunc(failed, func(err error) bool { return errors.Is(err, errNotPublished) })
	}
	if slices.ContainsFunc(failed, refusedByTarget) { // the host has responded, so a longer timeout would not help
		failed = slices.DeleteFunc(failed, timedOut)
	}
	return &NoRouteError{Address: r.address, Err: errors.Join(failed...)}
}
