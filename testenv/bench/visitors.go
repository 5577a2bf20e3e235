package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chromedp/chromedp"
)

const (
	// listeners is the number of simulated browsers, each with an open event stream.
	listeners = 200
	// listenedInputs is the factor by which the usual input size is multiplied, so that clients stay connected for
	// a minute. listenedRuns is the number of runs with clients connected; it is small because each run is long.
	listenedInputs, listenedRuns = 8, 3
	// minListenedSpeed is the target for the fraction of its throughput that the calculator keeps while clients
	// are connected.
	minListenedSpeed = 0.9
	// apiTarget is the target for the 99th percentile of API latency.
	apiTarget = 10 * time.Millisecond
	// pageLoadTarget is the target time until the page shows a ranking.
	pageLoadTarget = time.Second
	// The requests span several intervals, so they include the first request of each, which recomputes the
	// ranking.
	requests, requestEvery = 2000, 5 * time.Millisecond
)

// measureVisitors measures the latency of the web page and the API, and how much their clients slow down the
// calculator.
func measureVisitors(ctx context.Context, l *lab) (findings, error) {
	found, err := l.measureListeners(ctx)
	if err != nil {
		return found, err
	}
	more, err := l.measureWeb(ctx)
	found.add(more)
	return found, err
}

// measureListeners compares counting throughput with and without event stream clients.
func (l *lab) measureListeners(ctx context.Context) (findings, error) {
	in, err := l.input(ctx, articlePages, listenedInputs*millions*million)
	if err != nil {
		return findings{}, err
	}
	shortest := time.Duration(math.MaxInt64)
	with := timing(fmt.Sprintf("Aggregate 10M messages with %d event stream clients", listeners), 0)
	without := slower("… without clients", with, minListenedSpeed)
	cpu := timing("… CPU time, with clients", 0)
	idle := timing("… CPU time, without clients", 0)
	for i := range 2 * listenedRuns {
		address, err := freeAddress()
		if err != nil {
			return findings{}, err
		}
		e, wall, used := withListeners(calculatorAt(address), address, &shortest), with, cpu
		if i%4 == 1 || i%4 == 2 {
			e, wall, used = calculatorAt(address), without, idle
		}
		if err := l.measureCount(ctx, e, in, wall, used); err != nil {
			return findings{}, err
		}
	}
	note := fmt.Sprintf("%d event stream clients stayed connected for at least %.0f s in each of %d runs.", listeners, shortest.Seconds(), listenedRuns)
	return findings{rows: []*measurement{with, without, cpu, idle}, notes: []string{note}}, nil
}

// withListeners wraps an engine so that clients subscribe to its events from its first result until it
// finishes. It records the shortest subscription time in shortest.
func withListeners(e engine, address string, shortest *time.Duration) engine {
	var all *audience
	counted, finish := e.counted, e.finish
	e.counted = func(line string) (int64, bool) {
		if all == nil {
			all = listen("http://" + address + "/v1/events")
		}
		return counted(line)
	}
	e.finish = func(c *engineProcess) (map[string]string, error) {
		if err := all.leave(); err != nil {
			return nil, err
		}
		*shortest = min(*shortest, time.Since(all.since))
		return finish(c)
	}
	return e
}

// audience is a group of event stream clients.
type audience struct {
	since  time.Time
	stop   context.CancelFunc
	all    sync.WaitGroup
	served atomic.Int64
}

func listen(address string) *audience {
	ctx, stop := context.WithCancel(context.Background())
	a := &audience{since: time.Now(), stop: stop}
	for range listeners {
		a.all.Go(func() {
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
			if err != nil {
				return
			}
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				return
			}
			defer response.Body.Close()
			if n, _ := io.Copy(io.Discard, response.Body); n > 0 && response.StatusCode == http.StatusOK {
				a.served.Add(1)
			}
		})
	}
	return a
}

// leave closes the streams and returns an error if any of them received no event.
func (a *audience) leave() error {
	a.stop()
	a.all.Wait()
	if n := a.served.Load(); n != listeners {
		return fmt.Errorf("only %d of %d clients received events", n, listeners)
	}
	return nil
}

// measureWeb measures the API and the web page of a calculator with a million pages.
func (l *lab) measureWeb(ctx context.Context) (findings, error) {
	in, err := l.input(ctx, manyPages, millions*million/2)
	if err != nil {
		return findings{}, err
	}
	address, err := freeAddress()
	if err != nil {
		return findings{}, err
	}
	latency := &measurement{work: "`GET /v1/top` p99 latency (1M pages)", unit: milliseconds, limit: apiTarget.Seconds() * 1000}
	usable := timing("Page load time until the top 10 is shown", pageLoadTarget)
	found := findings{rows: []*measurement{latency}}
	calculator := calculatorAt(address, "--keep-minutes", "0", "--keep-hours", "0", "--snapshot-interval", "1m")
	calculator.unpinned = true // unpinned, like in production
	finish := calculator.finish
	calculator.finish = func(c *engineProcess) (map[string]string, error) {
		for range numRuns {
			p99, err := p99Latency(ctx, "http://"+address+"/v1/top")
			if err != nil {
				return nil, err
			}
			latency.values = append(latency.values, p99.Seconds()*1000)
		}
		switch err := l.open(ctx, "http://"+address+"/", usable); {
		case errors.Is(err, exec.ErrNotFound):
			found.notes = append(found.notes, fmt.Sprintf("**Not measured:** %s: Chromium is not installed.", usable.work))
		case err != nil:
			return nil, err
		default:
			found.rows = append(found.rows, usable)
		}
		return finish(c)
	}
	_, err = l.count(ctx, calculator, in)
	return found, err
}

// p99Latency sends a series of requests and returns the 99th percentile of their latency.
func p99Latency(ctx context.Context, address string) (time.Duration, error) {
	var took []time.Duration
	for range requests {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
		if err != nil {
			return 0, err
		}
		started := time.Now()
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return 0, err
		}
		_, err = io.Copy(io.Discard, response.Body)
		took = append(took, time.Since(started))
		if err := errors.Join(err, response.Body.Close()); err != nil || response.StatusCode != http.StatusOK {
			return 0, fmt.Errorf("GET %s: %s %w", address, response.Status, err)
		}
		time.Sleep(requestEvery)
	}
	slices.Sort(took)
	return took[len(took)*99/100], nil
}

// untilShown is a script that waits until the page shows a ranking and returns the time since navigation
// started.
const untilShown = `new Promise((done) => {
	const look = () => document.querySelector('#pages bdi') ? done(performance.now()) : setTimeout(look, 5)
	look()
})`

// open measures several page loads in an already running browser.
func (l *lab) open(ctx context.Context, address string, usable *measurement) error {
	path, err := exec.LookPath("chromium")
	if err != nil {
		return err
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.Flag("no-proxy-server", true))
	if os.Getuid() == 0 { // Chromium's sandbox does not work as root
		options = append(options, chromedp.NoSandbox)
	}
	allocated, end := chromedp.NewExecAllocator(ctx, options...)
	defer end()
	tab, closed := chromedp.NewContext(allocated)
	defer closed()
	for i := range numRuns + 1 {
		if err := chromedp.Do(tab, chromedp.Navigate(address)); err != nil {
			return err
		}
		took, err := chromedp.Run(tab, chromedp.Evaluate[float64](untilShown, chromedp.EvalAwaitPromise))
		if err != nil {
			return err
		}
		if i > 0 { // skip the first load, which includes browser startup
			l.record(usable, time.Duration(took*float64(time.Millisecond)))
		}
	}
	return nil
}
