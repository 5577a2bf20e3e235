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
	"weir/provision/reply"
	"weir/provision/timeout"
)

// answerLimit bounds an answer, in bytes: some 500 for each machine or application.
const maxResponseBytes = 8 << 20

// Request sends an HTTP request to a server through a dialer that reaches it, and decodes the JSON
// of the answer, if it has a body. A status other than 200 is a *StatusError.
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
		_ = json.Unmarshal(body, &statusErr) // a page has no message
		statusErr.URL, statusErr.Code = url, res.StatusCode
		return &statusErr
	}
	if len(body) == 0 {
		return nil
	}
	return json.Unmarshal(body, into)
}

// lineLimit bounds a line of an answer, in bytes: some 100 for each copy of a block, and the path of a file.
const maxLineBytes = 1 << 20

// Lines sends a GET request to a server through a dialer that reaches it, and calls each for every line of
// the answer. A status other than 200 is a *StatusError.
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

// SilentError says that a server does not answer.
type UnreachableError struct {
	// Asked is its address, host:port.
	Asked string
	Err   error
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("%s does not answer: %s", e.Asked, cmp.Or(remote.Reason(e.Err), e.Err.Error()))
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// Starting says that the connection was refused, as while the server starts.
func (e *UnreachableError) Starting() bool { return remote.AllRefused(e.Err) }

// StatusError is an HTTP status other than 200, with Hadoop's reason if it gave one.
type StatusError struct {
	URL             string `json:"-"`
	Code            int    `json:"-"`
	RemoteException struct{ Message string }
}

func (e *StatusError) Error() string {
	why := cmp.Or(reply.Clip(e.RemoteException.Message), http.StatusText(e.Code))
	return fmt.Sprintf("%s: %d %s", e.URL, e.Code, why)
}
