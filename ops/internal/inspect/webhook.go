package inspect

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"weir/ops/internal/inspect/verify/report"
)

// webhookTimeout bounds a webhook request. With --watch, a failed delivery is retried after the next run.
const webhookTimeout = 10 * time.Second

// webhook is the URL to which reports are posted. If it is empty, nothing is sent.
type webhook string

func (w webhook) validate() error {
	if w == "" {
		return nil
	}
	if u, err := url.Parse(string(w)); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("invalid --webhook: must be an HTTP or HTTPS URL, such as https://example.org/alerts")
	}
	return nil
}

// send posts the report to the webhook and reports whether it was delivered. A failed delivery is printed but
// does not make the cluster unhealthy.
func (a commands) send(ctx context.Context, to webhook, found report.Report) bool {
	if to == "" {
		return true
	}
	body, err := a.JSON(found)
	if err == nil {
		err = post(ctx, string(to), body)
	}
	if err != nil {
		a.Console.Note("cannot send the report to the webhook: " + err.Error())
	}
	return err == nil
}

func post(ctx context.Context, to string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, webhookTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		// Strip the URL from the error, because it may contain a token.
		if urlErr, ok := err.(*url.Error); ok {
			err = urlErr.Err
		}
		return err
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10))
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("%s returned %s", request.URL.Host, resp.Status)
	}
	return nil
}
