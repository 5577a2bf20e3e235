package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/chromedp/chromedp/kb"

	"weir/jobs/popularity/web/webtest"
)

const (
	pageHost    = "172.30.78.12"
	pageAddress = "http://" + pageHost + ":9480/"
	// pageTimeout bounds the wait for the dashboard to update itself. The dashboard takes 10s to detect that
	// updates have stopped.
	pageTimeout = 60 * time.Second
)

// hostilePages are user-supplied page IDs that could break the dashboard. The test adds 10,000 ordinary IDs
// after them.
var hostilePages = []string{
	`<img src=x onerror="window.broken=1">`, strings.Repeat("long", 250), "\u202e\u05e9\u05dc\u05d5\u05dd", "🐟👩‍👩‍👧",
}

// visit writes one visit per page, with click counts descending from clicks, to put those pages at the top of
// the ranking.
func visit(t *testing.T, clicks int, pages ...string) {
	t.Helper()
	producer, err := sarama.NewSyncProducer(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	messages := make([]*sarama.ProducerMessage, len(pages))
	for i, page := range pages {
		messages[i] = &sarama.ProducerMessage{Topic: behaviorTopic, Value: sarama.StringEncoder(fmt.Sprintf("%s|%d|0.5|1", page, max(clicks-i, 0)))}
	}
	if err := producer.SendMessages(messages); err != nil {
		t.Fatal(err)
	}
}

// systemctlBrokers runs a systemctl action on all brokers concurrently.
func systemctlBrokers(t *testing.T, action string) {
	t.Helper()
	var all sync.WaitGroup
	for _, name := range []string{"weir-1", "weir-2", "weir-3"} {
		all.Go(func() {
			if out, err := machine(name).Exec(t.Context(), "systemctl", action, "weir-kafka.service"); err != nil {
				t.Errorf("%s the broker on %s: %v\n%s", action, name, err, out)
			}
		})
	}
	all.Wait()
}

func testDashboard_UpdatesLiveAndReportsOutages(t *testing.T) {
	p := cluster(t)
	pages := append([]string{}, hostilePages...)
	for i := range 10_000 {
		pages = append(pages, fmt.Sprintf("seldom-%d", i))
	}
	visit(t, 1_000_000, pages...)
	b := webtest.Open(t, 320, pageHost)
	b.Navigate(pageAddress)
	const shown = "[...document.querySelectorAll('#pages bdi')].map((p) => p.textContent)"
	for i, page := range hostilePages {
		b.Await(pageTimeout, fmt.Sprintf("%s[%d] === %q", shown, i, page))
	}
	if b.Value("window.broken") != "undefined" || b.Value("document.documentElement.scrollWidth") != "320" {
		t.Error("got a page ID that became markup or widened the page, want plain text that fits")
	}
	b.CheckAccessibility()
	b.Value("window.loaded = 'once'")

	visit(t, 2_000_000, "breaking-news")
	b.Await(pageTimeout, shown+"[0] === 'breaking-news'")

	systemctlBrokers(t, "stop")
	b.Await(pageTimeout, "document.body.dataset.state === 'stale'")
	systemctlBrokers(t, "start")
	b.Await(pageTimeout, "document.body.dataset.state === 'live'")
	visit(t, 3_000_000, "after-the-outage")
	b.Await(pageTimeout, shown+"[0] === 'after-the-outage'")

	inside(t, "weir-2", "systemctl", "stop", "weir-job-popularity.service")
	b.Await(pageTimeout, "document.body.dataset.state === 'lost'")
	inside(t, "weir-2", "systemctl", "start", "weir-job-popularity.service")
	b.Await(pageTimeout, "document.body.dataset.state === 'live'")
	if b.Value("window.loaded") != "once" {
		t.Error("got a reload of the page, want an update in place")
	}

	b.Press(kb.Tab)
	b.Press(kb.Enter) // switch the language
	b.Await(pageTimeout, "document.querySelector('h1').textContent === '热门页面'")
	b.Press(kb.Tab)
	b.Press(kb.ArrowRight) // switch the view
	b.Await(pageTimeout, "location.search === '?lang=zh-CN&view=today' && document.body.dataset.state === 'live' && "+shown+"[0] === 'after-the-outage'")
	b.CheckAccessibility()
	p.mustOps(t, 0, "verify", "--only", "jobs")
}
