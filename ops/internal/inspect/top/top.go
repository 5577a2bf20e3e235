// Package top queries a calculator, through its machine, for the most popular pages. The ranking is the same as on
// the calculator's web page, and is formatted as a table or as CSV.
package top

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"weir/jobs/popularity/web"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// requestTimeout bounds one request. A calculator with a million pages responds in about a second.
	requestTimeout = 15 * time.Second
	// maxResponseBytes limits the size of a response. A hundred pages with maximum-length IDs take 700 KB.
	maxResponseBytes = 4 << 20
)

// Calculator is a client for a calculator job. It dials the job from the job's machine.
type Calculator struct {
	Job     inventory.Job
	Machine remote.Dialer
}

// ErrOld is returned when the calculator has no ranking API because it is older than this program.
var ErrOld = hint.Wrap(errors.New("the calculator is older than this version of ops and does not serve rankings"),
	"upgrade it with `ops up`")

// Query returns the n most popular pages in a view. An empty view selects the default one from the article.
func (c Calculator) Query(ctx context.Context, view string, n int) (top web.Top, err error) {
	query := url.Values{"n": {strconv.Itoa(n)}}
	if view != "" {
		query.Set("view", view)
	}
	return top, c.do(ctx, http.MethodGet, "/v1/top?"+query.Encode(), &top)
}

// LoginLink creates a single-use login link for a browser, as a path on the calculator's web page.
func (c Calculator) LoginLink(ctx context.Context) (link web.Invitation, err error) {
	return link, c.do(ctx, http.MethodPost, "/v1/links", &link)
}

// do sends a request to the calculator's local address, which requires no token, and decodes the response into
// out.
func (c Calculator) do(ctx context.Context, method, path string, out any) error {
	ctx, cancel := timeout.Limit(ctx, requestTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.Job.MetricsAddress+path, nil)
	if err != nil {
		return err
	}
	client := &http.Client{Transport: &http.Transport{DialContext: c.Machine.DialContext, DisableKeepAlives: true}}
	response, err := client.Do(r)
	if err != nil {
		err = fmt.Errorf("job %s on %s is down or unreachable: %w", c.Job.Name, c.Job.Machine, err)
		return hint.Wrap(err, "run `ops doctor` to find the cause")
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return fmt.Errorf("read response from job %s on %s: %w", c.Job.Name, c.Job.Machine, err)
	}
	if response.StatusCode == http.StatusOK {
		return json.Unmarshal(text, out)
	}
	var problem web.Problem
	if json.Unmarshal(text, &problem) != nil || problem.Error == "" {
		return ErrOld
	}
	err = fmt.Errorf("job %s on %s: %s", c.Job.Name, c.Job.Machine, problem.Error)
	if response.StatusCode == http.StatusServiceUnavailable && method == http.MethodGet {
		return hint.Wrap(err, "try again in a few seconds; if that fails too, run `ops doctor`")
	}
	return err
}
