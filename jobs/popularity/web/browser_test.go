package web

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web/webtest"
)

// waitTimeout is longer than the five-second maximum interval between events.
const waitTimeout = 20 * time.Second

// fixture is a running server whose ranking is set by the test.
type fixture struct {
	*Server
	standing atomic.Pointer[Standing]
	address  string
	running  *httptest.Server
}

// standingOf returns a ranking of the given pages, in order of decreasing clicks.
func standingOf(pages ...string) *Standing {
	s := Standing{AsOf: time.Now()}
	s.Kept.Latest, s.Offsets = time.Now().UnixMilli(), map[int32]int64{0: 1}
	for i, name := range pages {
		sums := behavior.Sums{N: 1, Clicks: int64(100 - 10*i), Like: 5}
		clicks, _, likes := behavior.Article().Parts()
		s.Pages = append(s.Pages, store.Scored{
			Page: name, Popularity: behavior.Article().Popularity(sums), Clicks: clicks.Popularity(sums), Likes: likes.Popularity(sums),
		})
	}
	return &s
}

func newFixture(t *testing.T, pages ...string) *fixture {
	s := &fixture{Server: server(), address: "127.0.0.1:0"}
	s.standing.Store(standingOf(pages...))
	s.Rank = func(_ context.Context, v view.View) (Standing, error) {
		if v.Name == "rising" {
			return Standing{}, &view.MissingError{View: v.Name, Width: store.Hour, Flag: "--keep-hours"}
		}
		return *s.standing.Load(), nil
	}
	s.start(t)
	t.Cleanup(func() { s.stop() })
	return s
}

func (s *fixture) start(t *testing.T) {
	t.Helper()
	listener, err := net.Listen("tcp", s.address)
	if err != nil {
		t.Fatal(err)
	}
	s.address = listener.Addr().String()
	s.running = &httptest.Server{Listener: listener, Config: &http.Server{Handler: s.Local()}}
	s.running.Start()
}

func (s *fixture) stop() {
	s.running.CloseClientConnections()
	s.running.Close()
}

func (s *fixture) open(t *testing.T, width int, query string) *webtest.Browser {
	t.Helper()
	b := webtest.Open(t, width, "127.0.0.1")
	b.Navigate("http://" + s.address + "/" + query)
	b.Await(waitTimeout, "document.body.dataset.state === 'live'")
	return b
}

// first is a JavaScript expression for the page ID in the first row.
const first = "document.querySelector('#pages bdi').textContent"

func TestPage_UpdatesLiveAndReportsOutages_WithChromium(t *testing.T) {
	s := newFixture(t, "old", "other")
	b := s.open(t, 800, "")
	b.Value("window.loaded = 'once'")
	s.standing.Store(standingOf("new", "other", "old"))
	b.Await(waitTimeout, first+" === 'new'")
	if moves := b.Value("[...document.querySelectorAll('#pages .move')].map((m) => m.textContent)"); moves != "●,,▼2" {
		t.Errorf("the ranks changed by %s, want a new page, one that stayed and one that fell by 2", moves)
	}
	stale := standingOf("new")
	stale.Stale = true
	s.standing.Store(stale)
	b.Await(waitTimeout, "document.getElementById('notice').textContent.includes('Kafka is not responding')")
	b.CheckAccessibility()
	s.standing.Store(standingOf("again"))
	b.Await(waitTimeout, "document.getElementById('notice').textContent === '' && "+first+" === 'again'")
	s.stop()
	b.Await(waitTimeout, "document.getElementById('notice').textContent.includes('connection is lost')")
	s.standing.Store(standingOf("restarted"))
	s.start(t)
	b.Await(waitTimeout, "document.body.dataset.state === 'live' && "+first+" === 'restarted'")
	hide := "Object.defineProperty(document, 'hidden', {value: %t, configurable: true}), document.dispatchEvent(new Event('visibilitychange'))"
	b.Value(fmt.Sprintf(hide, true))
	for deadline := time.Now().Add(waitTimeout); len(s.feeds.sem) > 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("a page that nobody sees keeps listening")
		}
	}
	s.standing.Store(standingOf("meanwhile"))
	b.Value(fmt.Sprintf(hide, false))
	b.Await(waitTimeout, first+" === 'meanwhile'")
	if b.Value("window.loaded") != "once" {
		t.Error("the page was loaded anew")
	}
	for _, address := range b.Requests() {
		if !strings.HasPrefix(address, "http://"+s.address+"/") {
			t.Errorf("the page asked another host: %s", address)
		}
	}
}

func TestPage_RendersMaliciousIDsAsTextOnSmallScreen_WithChromium(t *testing.T) {
	ids := []string{
		`<img src=x onerror="window.broken=1"><script>window.broken=1</script>`, strings.Repeat("x", behavior.MaxPageBytes),
		"\u202eshalom \u05e9\u05dc\u05d5\u05dd", "🐟🏳️‍🌈👩‍👩‍👧", "热门", `"onmouseover="window.broken=1`,
	}
	s := newFixture(t, ids...)
	b := s.open(t, 320, "")
	b.Await(waitTimeout, "document.querySelectorAll('#pages polyline').length === "+fmt.Sprint(len(ids)))
	for i, id := range ids {
		if got := b.Value(fmt.Sprintf("document.querySelectorAll('#pages bdi')[%d].textContent", i)); got != id {
			t.Errorf("page %d is shown as %q, want %q", i+1, got, id)
		}
	}
	if b.Value("window.broken") != "undefined" || b.Value("document.querySelectorAll('#pages img, #pages script').length") != "0" {
		t.Error("an id became markup")
	}
	for _, clicks := range []int64{9_999_999, 9_000_000_000_000_000} { // the numbers that render widest
		huge := standingOf(ids...)
		huge.Pages[0].Popularity = behavior.Article().Popularity(behavior.Sums{Clicks: clicks})
		huge.Pages[0].Page = fmt.Sprint(clicks)
		s.standing.Store(huge)
		b.Await(waitTimeout, first+" === '"+fmt.Sprint(clicks)+"'")
		if fits := b.Value("[...document.querySelectorAll('#pages td')].every((cell) => cell.scrollWidth <= cell.clientWidth)"); fits != "true" {
			t.Errorf("the popularity of %d clicks is wider than its column", clicks)
		}
	}
	if width := b.Value("document.documentElement.scrollWidth"); width != "320" {
		t.Errorf("the page is %s pixels wide, want the window's 320", width)
	}
	b.CheckAccessibility()
}

func TestPage_SupportsKeyboardAndBothLanguages_WithChromium(t *testing.T) {
	s := newFixture(t, "a", "b")
	b := s.open(t, 800, "")
	b.Press(kb.Tab) // focus the language switch
	b.Press(kb.Tab) // focus the view selector
	b.Press(kb.ArrowRight)
	b.Await(waitTimeout, "location.search === '?view=today' && document.getElementById('meaning').textContent === 'Visits since midnight.'")
	if style := b.Value("getComputedStyle(document.activeElement.parentElement).outlineStyle"); style != "solid" {
		t.Errorf("nobody sees where the keyboard is: its outline is %s", style)
	}
	b.Press(kb.ArrowLeft + kb.ArrowLeft)
	b.Await(waitTimeout, "document.getElementById('notice').textContent.includes('does not retain the totals')")
	b.Navigate("http://" + s.address + "/")
	b.Await(waitTimeout, "document.body.dataset.state === 'live'")
	b.Press(kb.Tab)
	b.Press(kb.Enter)
	b.Await(waitTimeout, "document.documentElement.lang === 'zh-CN' && document.querySelector('h1').textContent === '热门页面'")
	if left := b.Value("document.body.innerText.match(/undefined|\\[object/)"); left != "null" {
		t.Errorf("a word is missing: %s", left)
	}
	for _, dark := range []bool{false, true} {
		b.Dark(dark)
		b.CheckAccessibility()
	}
	b.Press(kb.Enter)
	b.Await(waitTimeout, "document.documentElement.lang === 'en'")
}

func TestEmbed_RendersListOfLinks_WithChromium(t *testing.T) {
	s := newFixture(t, `a&b"><script>window.broken=1</script>`, "second")
	var err error
	if s.Link, err = ParseLink("https://forum.example/read?id={page}"); err != nil {
		t.Fatal(err)
	}
	b := webtest.Open(t, 320, "127.0.0.1")
	b.Navigate("http://" + s.address + "/embed?view=all-time&lang=zh")
	b.Await(waitTimeout, "document.links.length === 2")
	if first := b.Value("document.links[0].href + ' ' + document.links[0].target + ' ' + document.links[0].textContent"); first !=
		`https://forum.example/read?id=a%26b%22%3E%3Cscript%3Ewindow.broken%3D1%3C%2Fscript%3E _top a&b"><script>window.broken=1</script>` {
		t.Errorf("the first link is %s", first)
	}
	b.CheckAccessibility()
}

func TestPage_ShowsLongURLsAndAgeOnSmallScreen_WithChromium(t *testing.T) {
	s, prefix := newFixture(t), strings.Repeat("/forum/general", 10)
	old := standingOf(prefix+"/first", prefix+"/second")
	old.Kept.Latest = time.Now().Add(-73 * time.Hour).UnixMilli()
	old.Kept.IncompleteUntil = old.Kept.Latest
	s.standing.Store(old)
	b := s.open(t, 360, "?view=hour&lang=en")
	b.Await(waitTimeout, "['Latest visit: 3 days ago', 'may omit visits', '/second'].every((text) => document.body.innerText.includes(text))")
	b.Await(waitTimeout, "[...document.querySelectorAll('bdi')].every((e) => e.scrollHeight <= e.clientHeight && e.scrollWidth <= e.clientWidth)")
}

func TestPages_KeepFocusWhenRankChanges_WithChromium(t *testing.T) {
	s := newFixture(t)
	s.Link = Link{before: "https://forum.example/", isPath: true}
	b := webtest.Open(t, 800, "127.0.0.1")
	const order = "[...document.querySelectorAll('#pages bdi')].map((e) => e.textContent).join('')"
	for _, path := range []string{"/", "/embed"} {
		s.standing.Store(standingOf("a", "b", "c"))
		b.Navigate("http://" + s.address + path)
		b.Await(waitTimeout, order+" === 'abc'")
		b.Value("document.querySelectorAll('#pages a')[1].focus()")
		for _, pages := range []string{"bca", "dab"} {
			s.standing.Store(standingOf(strings.Split(pages, "")...))
			b.Await(waitTimeout, order+" === '"+pages+"'")
			if got := b.Value("document.activeElement.href"); got != "https://forum.example/b" {
				t.Errorf("%s with %s: got the focus on %s, want it on the link of b", path, pages, got)
			}
		}
	}
}

func TestPage_ShowsTrueAgeOfLatestVisit_WithChromium(t *testing.T) {
	s := newFixture(t, "a")
	const latest = "document.getElementById('latest').textContent"
	early := standingOf("a")
	early.Kept.Latest = time.Now().Add(59 * time.Minute).UnixMilli()
	s.standing.Store(early)
	b := s.open(t, 800, "")
	b.Await(waitTimeout, `/in 5\d minutes/.test(`+latest+")")

	stale := standingOf("a")
	stale.AsOf = time.Now().Add(-2 * time.Hour)
	stale.Kept.Latest = stale.AsOf.UnixMilli()
	s.standing.Store(stale)
	b.Await(waitTimeout, latest+".includes('2 hours ago')")

	s.stop()
	b.Await(waitTimeout, "document.body.dataset.state === 'lost'")
	b.Value("Date.now = ((now) => () => now() + 3600_000)(Date.now)")
	b.Await(waitTimeout, latest+".includes('3 hours ago')")
}

func TestEmbed_NamesUnknownView_WithChromium(t *testing.T) {
	s := newFixture(t, "a")
	b := webtest.Open(t, 320, "127.0.0.1")
	for _, name := range []string{"week", view.OnSpark} {
		b.Navigate("http://" + s.address + "/embed?view=" + name)
		b.Await(waitTimeout, "document.body.innerText.includes('Unknown view')")
	}
}

func TestEmbed_UpdatesBeyondSubscriberLimit_WithChromium(t *testing.T) {
	s := newFixture(t, "a")
	for range maxListeners {
		s.feeds.sem <- struct{}{}
	}
	b := webtest.Open(t, 320, "127.0.0.1")
	b.Navigate("http://" + s.address + "/embed")
	b.Await(waitTimeout, "document.getElementById('pages').textContent === 'a'")
	s.standing.Store(standingOf("b"))
	b.Await(waitTimeout, "document.getElementById('pages').textContent === 'b'")
}

// The frame has the site's origin, so that the test can look inside.
func TestEmbed_FitsManualsFrameAndFollowsTheme_WithChromium(t *testing.T) {
	var pages []string
	for i := range defaultPages {
		pages = append(pages, fmt.Sprint(strings.Repeat("/general", 20), i))
	}
	s := newFixture(t, pages...)
	manual, err := os.ReadFile("../../../docs/your-site.md")
	if err != nil {
		t.Fatal(err)
	}
	frame := regexp.MustCompile(`<iframe.*</iframe>`).FindString(string(manual))
	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)
	s.Origins = Origins{site.URL}
	mux.Handle("/", s.Remote())
	mux.HandleFunc("/site", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `<!doctype html><body style="background: black">`, strings.Replace(frame, "http://db-2:9480", "", 1))
	})
	b := webtest.Open(t, 320, "127.0.0.1")
	b.Navigate(site.URL + "/site")
	b.Await(waitTimeout, "frames[0].document.querySelectorAll('li').length === 10")
	if got := b.Value("frames[0].document.documentElement.scrollHeight - frames[0].innerHeight"); got != "0" {
		t.Errorf("got %s pixels outside the frame, want none", got)
	}
	const black, white, none = "rgb(0, 0, 0)", "rgb(255, 255, 255)", "rgba(0, 0, 0, 0)"
	for _, c := range []struct {
		theme       string
		prefersDark bool
		want        string
	}{
		{"", false, black + " on " + white},
		{"dark", false, white + " on " + none},
		{"light", true, black + " on " + none},
	} {
		b.Dark(c.prefersDark)
		b.Navigate(site.URL + "/embed?theme=" + c.theme)
		got := b.Value("((s) => s.color + ' on ' + s.backgroundColor)(getComputedStyle(document.documentElement))")
		if got != c.want {
			t.Errorf("theme %q: got %s, want %s", c.theme, got, c.want)
		}
	}
}
