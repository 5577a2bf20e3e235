package monitoring

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"weir/jobs/popularity/web/webtest"
	"weir/provision/monitoring"
)

// pageTimeout exceeds the dashboard's period plus its timeout for the alerts.
const pageTimeout = time.Minute

// fakePrometheus serves the dashboard. Each graph is 7 in its first half and 1 afterwards, unless it needs history.
type fakePrometheus struct {
	// hangs and fails hold the prefix of the API's paths that get no response, or the status 503.
	hangs, fails atomic.Value
}

func (p *fakePrometheus) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path, isAPI := strings.CutPrefix(r.URL.Path, "/api/v1/")
	matches := func(v *atomic.Value) bool {
		prefix, isSet := v.Load().(string)
		return isSet && strings.HasPrefix(path, prefix)
	}
	number := func(name string) float64 {
		n, _ := strconv.ParseFloat(r.FormValue(name), 64) // a wrong number gives a graph that the tests reject
		return n
	}
	data := `{"result": [{"metric": {}, "value": [0, "1"]}]}`
	switch {
	case !isAPI:
		fmt.Fprint(w, monitoring.Spec{Cluster: "prod"}.Console())
		return
	case matches(&p.hangs):
		<-r.Context().Done()
		return
	case matches(&p.fails):
		http.Error(w, `{"error": "too many queries"}`, http.StatusServiceUnavailable)
		return
	case path == "alerts":
		data = `{"alerts": []}`
	case path == "rules":
		data = `{"groups": [{"rules": [{"name": "DiskFull", "alerts": []}, {"name": "BrokerDown", "alerts": [{
			"state": "pending", "activeAt": "2027-01-09T10:00:00Z",
			"labels": {"alertname": "BrokerDown"}, "annotations": {"summary": "db-1 is down"}}]}]}]}`
	case strings.Contains(r.FormValue("query"), "offset"):
		data = `{"result": []}`
	case path == "query_range":
		var values []string
		for t := number("start"); t <= number("end"); t += max(number("step"), 1) {
			value := 1
			if 2*t < number("start")+number("end") {
				value = 7
			}
			values = append(values, fmt.Sprintf(`[%f, "%d"]`, t, value))
		}
		data = `{"result": [{"metric": {}, "values": [` + strings.Join(values, ",") + `]}]}`
	}
	fmt.Fprintf(w, `{"data": %s}`, data)
}

func openDashboard(t *testing.T) (*fakePrometheus, *webtest.Browser) {
	p := &fakePrometheus{}
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	b := webtest.Open(t, 320, "127.0.0.1")
	b.Navigate(server.URL + monitoring.ConsolePath)
	b.Await(pageTimeout, "document.body.dataset.state === 'live'")
	awaitText(b, "No alerts are firing.")
	return p, b
}

func awaitText(b *webtest.Browser, text string) {
	b.Await(pageTimeout, fmt.Sprintf("document.body?.innerText.includes(%q)", text))
}

func TestDashboard_WarnsWhilePrometheusHangs_WithChromium(t *testing.T) {
	for name, prefix := range map[string]string{"all requests": "", "graphs": "query_range"} {
		t.Run(name, func(t *testing.T) {
			p, b := openDashboard(t)
			p.hangs.Store(prefix)
			b.Value("void refresh()")
			awaitText(b, "no response. The alerts and values on this page are from ")
			if got := b.Value("document.body.innerText"); strings.Contains(got, "No alerts") {
				t.Errorf("got %s, want no claim about the alerts", got)
			}
		})
	}
}

func TestDashboard_ShowsErrorsAndRecovers_WithChromium(t *testing.T) {
	p, b := openDashboard(t)
	const failed = "[...document.querySelectorAll('figure')].every((f) => f.innerText.includes('503 too many queries'))"
	p.fails.Store("query_range")
	b.Value("await refresh()")
	b.Await(pageTimeout, failed)
	p.fails.Store("")
	b.Value("await refresh()")
	b.Await(pageTimeout, "document.body.dataset.state === 'lost'")
	p.fails.Store("nothing")
	b.Value("await refresh()")
	b.Await(pageTimeout, "document.body.dataset.state === 'live' && !document.body.innerText.includes('503')")
}

func TestDashboard_ShowsTimesValuesAndPendingAlerts_WithChromium(t *testing.T) {
	_, b := openDashboard(t)
	awaitText(b, "needs three hours of metrics")
	awaitText(b, "needs one hour of metrics")
	b.Await(pageTimeout, `/^(\d+:\d\d\s[AP]M){3}$/.test(document.querySelector('.axis').textContent)`)
	const point = `((svg, box = svg.getBoundingClientRect()) => (
		svg.dispatchEvent(new PointerEvent('%s', {clientX: box.left + box.width / 4})),
		document.querySelector('figure b').textContent))(document.querySelector('svg'))`
	const minutesAgo = `Math.round((updated - Date.parse(document.querySelector('.axis').textContent)) / 60000)`
	if got := b.Value(fmt.Sprintf(point, "pointermove") + " + ' ' + " + minutesAgo); got != "7 45" {
		t.Errorf("under the pointer: got the value and age %q, want 7 and 45 minutes", got)
	}
	if got := b.Value(fmt.Sprintf(point, "pointerleave")); got != "1" {
		t.Errorf("without the pointer: got %s, want the latest value 1", got)
	}
	if got := b.Value("document.documentElement.scrollWidth"); got != "320" {
		t.Errorf("got a page width of %s, want 320", got)
	}
	b.CheckAccessibility()

	alerts := b.Value("[...document.links].find((a) => a.text === 'All alerts').href")
	b.Navigate("about:blank") // a new fragment would reload the page in the background
	b.Navigate(alerts)
	for _, text := range []string{"pending since", "BrokerDown: db-1 is down", "inactive DiskFull"} {
		awaitText(b, text)
	}
	b.CheckAccessibility()
}
