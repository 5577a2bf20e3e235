package jvm

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/reply"
	"weir/provision/remote/timeout"
)

// maxResponseBytes limits the size of a response. Each machine or application takes about 500 bytes.
const maxResponseBytes = 8 << 20

// Request sends an HTTP request through d and decodes the JSON response body, if there is one. It returns a
// *StatusError for any status other than 200.
func Request(ctx context.Context, d remote.Dialer, limit time.Duration, method, url string, into any) error {
	ctx, cancel := timeout.Limit(ctx, limit)
	defer cancel()
	res, err := send(ctx, d, method, url)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	if err != nil {
		return err
	}
	if res.StatusCode != http.StatusOK {
		var statusErr StatusError
		_ = json.Unmarshal(body, &statusErr) // an HTML error page leaves the message empty
		statusErr.URL, statusErr.Code = url, res.StatusCode
		return &statusErr
	}
	if len(body) == 0 {
		return nil
	}
	return json.Unmarshal(body, into)
}

// maxLineBytes limits the length of a response line, which holds a file path plus about 100 bytes per block
// replica.
const maxLineBytes = 1 << 20

// Lines sends a GET request through d and calls each for every line of the response body. It returns a
// *StatusError for any status other than 200.
func Lines(ctx context.Context, d remote.Dialer, limit time.Duration, url string, each func(line string)) error {
	ctx, cancel := timeout.Limit(ctx, limit)
	defer cancel()
	res, err := send(ctx, d, http.MethodGet, url)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return &StatusError{URL: url, Code: res.StatusCode}
	}
	lines := bufio.NewScanner(res.Body)
	lines.Buffer(nil, maxLineBytes)
	for lines.Scan() {
		each(lines.Text())
	}
	return lines.Err()
}

func send(ctx context.Context, d remote.Dialer, method, url string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	client := http.Client{Transport: &http.Transport{DialContext: d.DialContext, DisableKeepAlives: true}}
	res, err := client.Do(req)
	if err != nil {
		return nil, &UnreachableError{req.URL.Host, err}
	}
	return res, nil
}

// UnreachableError is returned when a server does not respond.
type UnreachableError struct {
	// Address is the server's address, as host:port.
	Address string
	Err     error
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("%s is unreachable: %s", e.Address, cmp.Or(remote.Reason(e.Err), e.Err.Error()))
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// Starting reports whether the connection was refused, which is expected while the server is starting.
func (e *UnreachableError) Starting() bool { return remote.AllRefused(e.Err) }

// StatusError reports an HTTP status other than 200. It includes Hadoop's error message if the response had
// one.
type StatusError struct {
	URL             string `json:"-"`
	Code            int    `json:"-"`
	RemoteException struct{ Message string }
}

func (e *StatusError) Error() string {
	why := cmp.Or(reply.Clip(e.RemoteException.Message), http.StatusText(e.Code))
	return fmt.Sprintf("%s: %d %s", e.URL, e.Code, why)
}
