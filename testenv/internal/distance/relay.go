package distance

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	sshPort = 22
	// chunkSize is the size of one read.
	chunkSize = 256 << 10
	// maxChunks limits the reads that are in flight in one direction. SSH's own window is reached long before.
	maxChunks = 4096
)

// relay forwards TCP connections, and delays each direction by half of the round-trip time. A new connection costs one
// more round trip, as TCP's handshake does. The delay does not limit the throughput.
type relay struct {
	roundTrip time.Duration
	listener  *net.TCPListener
	// destination returns the address to which an accepted connection is forwarded.
	destination func(*net.TCPConn) (netip.AddrPort, error)
	cancel      context.CancelFunc
	running     sync.WaitGroup

	mu     sync.Mutex
	counts map[string]int
}

func startRelay(roundTrip time.Duration, destination func(*net.TCPConn) (netip.AddrPort, error)) (*relay, error) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &relay{
		roundTrip:   roundTrip,
		listener:    listener,
		destination: destination,
		cancel:      cancel,
		counts:      map[string]int{},
	}
	r.running.Go(func() { r.accept(ctx) })
	return r, nil
}

func (r *relay) port() int { return r.listener.Addr().(*net.TCPAddr).Port }

func (r *relay) close() {
	r.cancel()
	_ = r.listener.Close()
	r.running.Wait()
}

func (r *relay) connections() map[string]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.counts)
}

func (r *relay) count(machine netip.Addr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[machine.String()]++
}

func (r *relay) accept(ctx context.Context) {
	for {
		client, err := r.listener.AcceptTCP()
		if err != nil {
			return
		}
		r.running.Go(func() { r.forward(ctx, client) })
	}
}

// forward returns when both directions have ended.
func (r *relay) forward(ctx context.Context, client *net.TCPConn) {
	defer client.Close()
	established := time.Now().Add(r.roundTrip)
	address, err := r.destination(client)
	if err != nil {
		return
	}
	r.count(address.Addr())
	server, err := new(net.Dialer).DialTCP(ctx, "tcp", netip.AddrPort{}, address)
	if err != nil {
		sleepUntil(ctx, established)
		_ = client.SetLinger(0) // makes Close send a reset
		return
	}
	defer server.Close()
	stop := context.AfterFunc(ctx, func() {
		_ = client.Close()
		_ = server.Close()
	})
	defer stop()
	var directions sync.WaitGroup
	directions.Go(func() { r.copyDelayed(ctx, server, client, established) })
	// The server can send only after the handshake's last packet has reached it.
	directions.Go(func() { r.copyDelayed(ctx, client, server, established.Add(r.roundTrip/2)) })
	directions.Wait()
}

// chunk is data in flight. A chunk without data is the end of the stream.
type chunk struct {
	data    []byte
	arrival time.Time
}

// copyDelayed copies one direction. Nothing departs before the given time.
func (r *relay) copyDelayed(ctx context.Context, to, from *net.TCPConn, notBefore time.Time) {
	inFlight := make(chan chunk, maxChunks)
	go r.receive(from, notBefore, inFlight)
	for c := range inFlight {
		sleepUntil(ctx, c.arrival)
		if len(c.data) == 0 {
			_ = to.CloseWrite()
		} else {
			_, _ = to.Write(c.data) // if the receiver is gone, the other direction ends, which tells the sender
		}
	}
}

// receive reads until the stream ends or fails, and then closes inFlight.
func (r *relay) receive(from *net.TCPConn, notBefore time.Time, inFlight chan<- chunk) {
	defer close(inFlight)
	buffer := make([]byte, chunkSize)
	for {
		n, err := from.Read(buffer) // a TCP connection returns either data or an error
		departure := time.Now()
		if departure.Before(notBefore) {
			departure = notBefore
		}
		inFlight <- chunk{data: bytes.Clone(buffer[:n]), arrival: departure.Add(r.roundTrip / 2)}
		if err != nil {
			return
		}
	}
}

func sleepUntil(ctx context.Context, deadline time.Time) {
	select {
	case <-ctx.Done():
	case <-time.After(time.Until(deadline)):
	}
}

// originalDestination returns the SSH server that the client had dialed before netfilter redirected the connection.
func originalDestination(client *net.TCPConn) (netip.AddrPort, error) {
	raw, err := client.SyscallConn()
	if err != nil {
		return netip.AddrPort{}, err
	}
	// The option is a sockaddr_in. Package unix has no getter for one, but IPv6Mreq starts with 16 plain bytes.
	var option *unix.IPv6Mreq
	var optionErr error
	err = raw.Control(func(fd uintptr) {
		option, optionErr = unix.GetsockoptIPv6Mreq(int(fd), unix.SOL_IP, unix.SO_ORIGINAL_DST)
	})
	if err := errors.Join(err, optionErr); err != nil {
		return netip.AddrPort{}, err
	}
	port := binary.BigEndian.Uint16(option.Multiaddr[2:4])
	address := netip.AddrPortFrom(netip.AddrFrom4([4]byte(option.Multiaddr[4:8])), port)
	if port != sshPort { // the client dialed the relay itself, which would forward to itself forever
		return netip.AddrPort{}, fmt.Errorf("%s is not an SSH server", address)
	}
	return address, nil
}
