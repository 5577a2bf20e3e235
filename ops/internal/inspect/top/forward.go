package top

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// reachableTimeout is how long Reachable waits for a response.
const reachableTimeout = 3 * time.Second

// Reachable reports whether the web page at address (host:port) passes its health check when dialed with
// dialer.
func Reachable(ctx context.Context, dialer remote.Dialer, address string) bool {
	ctx, cancel := timeout.Limit(ctx, reachableTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/healthz", nil)
	if err != nil {
		return false
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	response, err := client.Do(r)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// Forward proxies connections from listener to the calculator's local address on its machine until ctx is done.
func (c Calculator) Forward(ctx context.Context, listener net.Listener) error {
	stop := context.AfterFunc(ctx, func() { _ = listener.Close() })
	defer stop()
	for {
		conn, err := listener.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("forward web UI: %w", err)
		}
		go c.proxyConn(ctx, conn)
	}
}

// proxyConn copies data in both directions until either side closes.
func (c Calculator) proxyConn(ctx context.Context, near net.Conn) {
	defer near.Close()
	dialCtx, cancel := timeout.Limit(ctx, requestTimeout)
	defer cancel()
	far, err := c.Machine.DialContext(dialCtx, "tcp", c.Job.MetricsAddress)
	if err != nil {
		return // the browser sees a closed connection and retries
	}
	defer far.Close()
	ended := make(chan struct{}, 2)
	for _, pair := range [][2]net.Conn{{near, far}, {far, near}} {
		go func() {
			_, _ = io.Copy(pair[0], pair[1])
			ended <- struct{}{}
		}()
	}
	select {
	case <-ended:
	case <-ctx.Done():
	}
}
