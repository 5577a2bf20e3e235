// Package top asks a calculator which pages are popular, by way of its machine, and shows it
// to people and programs as the calculator's own page does.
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
	"weir/provision/remote"
	"weir/provision/timeout"
)

const (
	// answerLimit bounds one answer: a calculator with a million pages takes a second.
	requestTimeout = 15 * time.Second
	// mostBytes bounds its length; a hundred pages with the longest ids take 700 KB.
	maxResponseBytes = 4 << 20
)

// Calculator is one on a machine, reached from there.
type Calculator struct {
	Job     inventory.Job
	Machine remote.Dialer
}

// ErrOld says that the calculator has no page: it is older than this program.
var ErrOld = errors.New("the calculator does not tell which pages are popular: it is older than this program; ops up brings it up to date")

// Ask returns the n most popular pages of a view; an empty one is the article's.
func (c Calculator) Query(ctx context.Context, view string, n int) (top web.Top, err error) {
	query := url.Values{"n": {strconv.Itoa(n)}}
	if view != "" {
		query.Set("view", view)
	}
	return top, c.do(ctx, http.MethodGet, "/v1/top?"+query.Encode(), &top)
}

// Invite makes a link that lets one browser in: a path on the calculator's page.
func (c Calculator) Invite(ctx context.Context) (link web.Invitation, err error) {
	return link, c.do(ctx, http.MethodPost, "/v1/links", &link)
}

// do asks the calculator on its machine's own address, which needs no token.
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
		return fmt.Errorf("ask job %s on %s: %w", c.Job.Name, c.Job.Machine, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return fmt.Errorf("ask job %s on %s: %w", c.Job.Name, c.Job.Machine, err)
	}
	if response.StatusCode == http.StatusOK {
		return json.Unmarshal(text, out)
	}
	var problem web.Problem
	if json.Unmarshal(text, &problem) != nil || problem.Error == "" {
		return ErrOld
	}
	return fmt.Errorf("job %s on %s: %s", c.Job.Name, c.Job.Machine, problem.Error)
}
