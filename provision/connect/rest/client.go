// Package rest is a client for the REST API of Kafka Connect workers. It reaches each worker through SSH, and
// authenticates with that worker's certificate, which it reads as root. It removes secrets from all failure text that
// it returns.
//
// This package is not part of weir's public API.
package rest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/timeout"
)

// IdentityFile holds a worker's private key, its certificate and the certificate of their CA, in PEM format.
const IdentityFile = "/etc/weir/connect/rest.pem"

const (
	// readTimeout limits a request that a worker handles from memory.
	readTimeout = 5 * time.Second
	// changeTimeout limits any other request, including its retries. A worker itself gives up after 90 s.
	changeTimeout = 100 * time.Second
	// maxResponseBytes limits a response. The largest lists all connectors, with a stack trace for each failed task.
	maxResponseBytes = 16 << 20
	// maxIdentityBytes limits IdentityFile, which has about 2 KB.
	maxIdentityBytes = 64 << 10
	// maxMessageLength limits a worker's text in a message.
	maxMessageLength = 400
)

// Machine runs scripts on a machine and opens connections from it.
type Machine interface {
	remote.Runner
	remote.Dialer
}

// Worker is one worker.
type Worker struct {
	Machine string
	// Address is the host:port of the REST API, which is also the worker's ID.
	Address string
	// FormerAddresses are tried if Address refuses a connection. After a change of the port, the worker listens on
	// one of them until it restarts.
	FormerAddresses []string
	On              Machine
}

// dial connects to the worker. If that fails, it returns the error for Address.
func (w Worker) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	conn, err := w.On.DialContext(ctx, network, w.Address)
	if err == nil {
		return conn, nil
	}
	for _, former := range w.FormerAddresses {
		if conn, err := w.On.DialContext(ctx, network, former); err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// NewWorker returns the worker on the named machine.
func NewWorker(machine, host string, port int, on Machine) Worker {
	return Worker{Machine: machine, Address: address.WithPort(host, port), On: on}
}

// Client sends requests to the workers of one cluster. It is safe for concurrent use.
type Client struct {
	workers []Worker

	mu         sync.Mutex
	identities map[string]*tls.Config
	// preferred is the index of the worker that is tried first.
	preferred int
	// sent holds the secrets of validation requests.
	sent secrets
}

// NewClient returns a client for at least one worker. It does not connect yet.
func NewClient(workers []Worker) *Client {
	return &Client{workers: workers, identities: map[string]*tls.Config{}, sent: secrets{}}
}

// Workers returns the workers in the order of their declaration.
func (c *Client) Workers() []Worker { return c.workers }

// StatusError is a worker's rejection of a request.
type StatusError struct {
	Code    int
	Message string
	// original is the message before its redaction, which may replace the words that identify the error.
	original string
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("%s (HTTP %d)", cmp.Or(Summarize(e.Message), http.StatusText(e.Code)), e.Code)
}

// temporary reports whether the request may succeed if it is repeated. Connect has no error codes, and reports a
// rebalance as either 409 or 500.
func (e *StatusError) temporary() bool {
	message := strings.ToLower(e.original)
	return e.Code == http.StatusConflict || e.Code == http.StatusServiceUnavailable ||
		e.Code == http.StatusInternalServerError && (strings.Contains(message, "rebalance") || strings.Contains(message, "forward"))
}

// IsNotFound reports whether err means that a connector does not exist.
func IsNotFound(err error) bool {
	rejected, ok := errors.AsType[*StatusError](err)
	return ok && rejected.Code == http.StatusNotFound
}

// Summarize returns the first line of a worker's text, shortened and without control characters.
func Summarize(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if len(line) > maxMessageLength {
		line = strings.ToValidUTF8(line[:maxMessageLength], "") + "..."
	}
	return remote.Plain(line)
}

// do sends an idempotent request to any worker, and repeats it during a rebalance.
func (c *Client) do(ctx context.Context, method, path string, body, into any) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, changeTimeout), func(ctx context.Context) error {
		err := c.sendToAny(ctx, method, path, body, into)
		if rejected, ok := errors.AsType[*StatusError](err); err != nil && (!ok || !rejected.temporary()) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
}

// sendToAny tries the workers in turn until one responds.
func (c *Client) sendToAny(ctx context.Context, method, path string, body, into any) error {
	first := c.first()
	var reasons []string
	for n := range c.workers {
		i := (first + n) % len(c.workers)
		err := c.send(ctx, c.workers[i], method, path, body, into)
		if _, responded := errors.AsType[*StatusError](err); err == nil || responded || ctx.Err() != nil {
			c.prefer(i)
			return err
		}
		reasons = append(reasons, c.workers[i].Machine+": "+err.Error())
	}
	return fmt.Errorf("no Connect worker responded: %s", strings.Join(reasons, "; "))
}

// first returns the index of the worker that responded last.
func (c *Client) first() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.preferred
}

func (c *Client) prefer(worker int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.preferred = worker
}

// send sends one request to one worker, and decodes the response into into unless that is nil.
func (c *Client) send(ctx context.Context, w Worker, method, path string, body, into any) error {
	identity, err := c.identity(ctx, w)
	if err != nil {
		return err
	}
	request, err := newRequest(ctx, method, "https://"+w.Address+path, body)
	if err != nil {
		return err
	}
	transport := &http.Transport{DialContext: w.dial, TLSClientConfig: identity, TLSHandshakeTimeout: timeout.Scaled(ctx, 2*readTimeout), DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		c.forgetIdentity(w) // a restart may have replaced it
		return fmt.Errorf("%s is unreachable: %s", w.Address, cmp.Or(remote.Reason(err), err.Error()))
	}
	defer response.Body.Close()
	err = decode(response, into)
	if rejected, ok := errors.AsType[*StatusError](err); ok && rejected.original != "" {
		rejected.Message = c.redactor(ctx, w)(rejected.original)
	}
	return err
}

func newRequest(ctx context.Context, method, url string, body any) (*http.Request, error) {
	var content []byte
	if body != nil {
		var err error
		if content, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(content))
	if err == nil {
		request.Header.Set("Content-Type", "application/json")
	}
	return request, err
}

func decode(response *http.Response, into any) error {
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes+1))
	switch {
	case err != nil:
		return err
	case len(text) > maxResponseBytes:
		return fmt.Errorf("the response exceeds %d bytes", maxResponseBytes)
	case response.StatusCode >= http.StatusMultipleChoices:
		var content struct{ Message string }
		_ = json.Unmarshal(text, &content) // an HTML error page leaves the message empty
		return &StatusError{Code: response.StatusCode, original: content.Message}
	case into == nil:
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // offsets can exceed the precision of a float64
	return decoder.Decode(into)
}

func (c *Client) identity(ctx context.Context, w Worker) (*tls.Config, error) {
	c.mu.Lock()
	config := c.identities[w.Machine]
	c.mu.Unlock()
	if config != nil {
		return config, nil
	}
	script := fmt.Sprintf("[ ! -e %[1]s ] || cat %[1]s\n", remote.Quote(IdentityFile))
	res, err := w.On.Run(ctx, remote.Script{Step: "read the Connect worker's certificate", Text: script, Root: true, Limit: maxIdentityBytes})
	if err != nil {
		return nil, err
	}
	if len(res.Stdout) == 0 {
		return nil, errors.New("the worker is not installed")
	}
	pair, err := tls.X509KeyPair(res.Stdout, res.Stdout)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", IdentityFile, err)
	}
	config = &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	config.RootCAs.AppendCertsFromPEM(res.Stdout)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.identities[w.Machine] = config
	return config, nil
}

func (c *Client) forgetIdentity(w Worker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.identities, w.Machine)
}
