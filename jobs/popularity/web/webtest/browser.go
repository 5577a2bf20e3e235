// Package webtest looks at the calculator's page as people do: in a headless Chromium of a
// test's own, which can reach one host.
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
	// startLimit limits the start of a browser on a busy computer.
	startTimeout = time.Minute
	// stepLimit bounds one command, such as loading the page or a key.
	stepTimeout = 30 * time.Second
	// look is the interval at which a condition is checked.
	pollInterval = 50 * time.Millisecond
)

// Browser is one window with one page.
type Browser struct {
	t   testing.TB
	ctx context.Context
	// asked receives the addresses that the page requests.
	requests chan string
}

// Open starts a browser whose window is so many pixels wide, and that can reach one host, an
// address. It ends with the test, which fails if there is no browser.
func Open(t testing.TB, width int, host string) *Browser {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v: `make test` installs it, as does apt-get install chromium", err)
	}
	scratch, err := os.MkdirTemp("", "weir-browser-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(scratch) }) // a process of the browser's may still end
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.Env("TMPDIR="+scratch), chromedp.WindowSize(width, 900), chromedp.Flag("lang", "en-US"),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE "+host))
	if os.Getuid() == 0 { // it refuses root its sandbox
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
	b.must("watch requests", err)
	return b
}

func (b *Browser) onEvent(event any) {
	if request, ok := event.(*network.EventRequestWillBeSent); ok {
		select {
		case b.requests <- request.Request.URL:
		default: // nobody looks at so many
		}
	}
}

// Asked returns the addresses that the page has asked for since the last call.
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
	b.must("ask the browser", chromedp.Do(ctx, steps...))
}

// Go opens an address.
func (b *Browser) Go(address string) {
	b.t.Helper()
	b.call(chromedp.Navigate(address))
}

// Press presses keys, as kb of chromedp names them.
func (b *Browser) Press(keys string) {
	b.t.Helper()
	b.call(chromedp.KeyEvent(keys))
}

// Dark makes the page see a preference for dark colours, or for light ones.
func (b *Browser) Dark(dark bool) {
	b.t.Helper()
	value := map[bool]string{false: "light", true: "dark"}[dark]
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: value}},
	})
	b.must("choose colours", err)
}

// Picture returns a picture of the window, as PNG.
func (b *Browser) Screenshot() []byte {
	b.t.Helper()
	picture, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	b.must("take a picture", err)
	return picture
}

// Value returns the value of a JavaScript expression as text. It waits for promises.
func (b *Browser) Value(expression string) string {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, stepTimeout)
	defer cancel()
	value, err := chromedp.Run(ctx, chromedp.Evaluate[string]("(async () => String("+expression+"))()", chromedp.EvalAwaitPromise))
	b.must(fmt.Sprintf("evaluate %.200s", expression), err)
	return value
}

// Await waits until a JavaScript expression is true. After the limit it fails the test,
// and shows the page's contents.
func (b *Browser) Await(limit time.Duration, expression string) {
	b.t.Helper()
	for deadline := time.Now().Add(limit); b.Value("Boolean("+expression+")") != "true"; time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			b.t.Fatalf("not so after %s: %s\nthe page shows:\n%s", limit, expression, b.Value("document.body.innerText"))
		}
	}
}
