// Package webtest tests the calculator's web page in a headless Chromium. Each test gets its own browser, which
// can reach only one host.
//
// This package is not part of weir's public API.
package webtest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

const (
	// startTimeout is how long to wait for the browser to start on a busy machine.
	startTimeout = time.Minute
	// stepTimeout limits a single action, such as loading the page or pressing a key.
	stepTimeout = 30 * time.Second
	// pollInterval is how often Await checks its condition.
	pollInterval = 50 * time.Millisecond
)

// Browser is a browser window with a single tab.
type Browser struct {
	t   testing.TB
	ctx context.Context
	// requests receives the URLs that the page requests.
	requests chan string
}

// Open starts a browser with a viewport of the given width in pixels that can reach only the given host
// address. The browser is closed when the test ends. The test fails if Chromium is not installed.
func Open(t testing.TB, width int, host string) *Browser {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v; install it with `make setup SETUP=--browser` or apt-get install chromium", err)
	}
	scratch, err := os.MkdirTemp("", "weir-browser-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(scratch) }) // best effort; a browser process may still be exiting
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.Env("TMPDIR="+scratch), chromedp.WindowSize(width, 900), chromedp.Flag("lang", "en-US"),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE "+host))
	if os.Getuid() == 0 { // Chromium's sandbox does not work as root
		options = append(options, chromedp.NoSandbox)
	}
	allocated, end := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(end)
	ctx, closed := chromedp.NewContext(allocated)
	t.Cleanup(closed)
	b := &Browser{t: t, ctx: ctx, requests: make(chan string, 10_000)}
	started := time.AfterFunc(startTimeout, end)
	defer started.Stop()
	if err := chromedp.Listen(ctx, b.onEvent); err != nil {
		t.Fatalf("start %s: %v", path, err)
	}
	b.call(chromedp.EmulateViewport(int64(width), 900))
	_, err = chromedp.Call(ctx, network.Enable, network.EnableParams{})
	b.must("enable network events", err)
	return b
}

func (b *Browser) onEvent(event any) {
	if request, ok := event.(*network.EventRequestWillBeSent); ok {
		select {
		case b.requests <- request.Request.URL:
		default: // the buffer is full; no test inspects this many requests
		}
	}
}

// Requests returns the URLs that the page has requested since the last call.
func (b *Browser) Requests() (all []string) {
	for {
		select {
		case address := <-b.requests:
			all = append(all, address)
		default:
			return all
		}
	}
}

func (b *Browser) must(what string, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("%s: %v", what, err)
	}
}

func (b *Browser) call(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, stepTimeout)
	defer cancel()
	b.must("run browser action", chromedp.Do(ctx, steps...))
}

// Navigate navigates to a URL.
func (b *Browser) Navigate(address string) {
	b.t.Helper()
	b.call(chromedp.Navigate(address))
}

// Press sends key presses, using the key names from chromedp's kb package.
func (b *Browser) Press(keys string) {
	b.t.Helper()
	b.call(chromedp.KeyEvent(keys))
}

// Dark emulates a preference for the dark or light color scheme.
func (b *Browser) Dark(dark bool) {
	b.t.Helper()
	value := map[bool]string{false: "light", true: "dark"}[dark]
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: value}},
	})
	b.must("set color scheme", err)
}

// Screenshot returns a PNG screenshot of the viewport.
func (b *Browser) Screenshot() []byte {
	b.t.Helper()
	picture, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	b.must("take screenshot", err)
	return picture
}

// Value evaluates a JavaScript expression and returns the result as a string. The expression may use await.
func (b *Browser) Value(expression string) string {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, stepTimeout)
	defer cancel()
	value, err := chromedp.Run(ctx, chromedp.Evaluate[string]("(async () => String("+expression+"))()", chromedp.EvalAwaitPromise))
	b.must(fmt.Sprintf("evaluate %.200s", expression), err)
	return value
}

// Await waits until a JavaScript expression is true. On timeout it fails the test and prints the page's text.
func (b *Browser) Await(limit time.Duration, expression string) {
	b.t.Helper()
	for deadline := time.Now().Add(limit); b.Value("Boolean("+expression+")") != "true"; time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			b.t.Fatalf("condition not met within %s: %s\npage text:\n%s", limit, expression, b.Value("document.body.innerText"))
		}
	}
}
