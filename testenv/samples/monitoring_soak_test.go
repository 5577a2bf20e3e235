//go:build soak

package samples

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/jobs/popularity/web/webtest"
)

const (
	// scrapeTimeout allows for several scrapes on a busy host.
	scrapeTimeout = time.Minute
	// accessAttempts is the number of connections that the check `access` expects three brokers to reject.
	accessAttempts = 15

	failedAuthentications = "kafka_server_socket_failed_authentication_total"
)

// query returns the value of an expression that has one series.
func (w workstation) query(t *testing.T, expr string) float64 {
	t.Helper()
	client := http.Client{Timeout: scrapeTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get("http://" + w.machines[0].Address + ":9090/api/v1/query?query=" + url.QueryEscape("scalar("+expr+")"))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var body struct{ Data struct{ Result [2]any } }
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		t.Fatalf("%s: %v", expr, err)
	}
	text, _ := body.Data.Result[1].(string)
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatalf("%s: %s: %v", expr, resp.Status, err)
	}
	return value
}

// loggedRejections returns the failed authentications in the brokers' logs.
func (w workstation) loggedRejections(t *testing.T) (all []string) {
	t.Helper()
	for _, m := range w.machines {
		log, err := m.Exec(t.Context(), "journalctl", "--unit", "weir-kafka.service", "--output", "cat")
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, slices.DeleteFunc(strings.Split(log, "\n"), func(line string) bool { return !strings.Contains(line, "Failed authentication") })...)
	}
	return all
}

// checkRestartMetrics checks that monitoring has observed the rolling restart, and that no connection has failed to
// authenticate since the installation.
func (w workstation) checkRestartMetrics(t *testing.T) {
	t.Helper()
	for expr, want := range map[string]float64{
		"min(min_over_time(weir_brokers_up_min[1h]))":                           2,
		"max(min_over_time(weir_brokers_up_min[1h]))":                           2,
		"min(max_over_time(weir_partitions_under_replicated_max[1h])) > bool 0": 1,
		"max(max_over_time(" + failedAuthentications + "[1h]))":                 0,
	} {
		if got := w.query(t, expr); got != want {
			t.Errorf("%s: got %v, want %v", expr, got, want)
		}
	}
	if logged := w.loggedRejections(t); len(logged) > 0 {
		t.Errorf("the brokers have logged failed authentications:\n%s", strings.Join(logged, "\n"))
	}
}

// checkRejectionsAreCounted checks that the connections that ops verify makes without credentials reach Prometheus.
func (w workstation) checkRejectionsAreCounted(t *testing.T) {
	t.Helper()
	logged := w.loggedRejections(t)
	if len(logged) == 0 || len(logged) > accessAttempts {
		t.Fatalf("got %d failed authentications, want 1 to %d:\n%s", len(logged), accessAttempts, strings.Join(logged, "\n"))
	}
	for deadline := time.Now().Add(scrapeTimeout); ; time.Sleep(time.Second) {
		got := w.query(t, "sum("+failedAuthentications+")")
		if got == float64(len(logged)) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("Prometheus has %v failed authentications, want the %d in the logs", got, len(logged))
		}
	}
}

// readGraphs is a script that returns the page's graphs by title. The paths are in the reverse order of the legend.
const readGraphs = `JSON.stringify(Object.fromEntries([...document.querySelectorAll('figure')].map((f) => {
  const paths = [...f.querySelectorAll('path')].reverse(), legend = f.querySelector('ul')
  return [f.querySelector('h3').firstChild.data, { clipped: legend.scrollHeight > legend.clientHeight, lines: paths.map((p, i) => ({
    name: legend.children[i].querySelector('span').textContent, legend: legend.children[i].querySelector('b').textContent,
    heights: [...p.getAttribute('d').matchAll(/ ([\d.]+)/g)].map((y) => 100 - y[1]),
  })) }]
})))`

// graph is a panel as the browser shows it. Heights are percentages of the panel's height.
type graph struct {
	Clipped bool
	Lines   []graphLine
}

type graphLine struct {
	Name, Legend string
	Heights      []float64
}

// checkGraphs checks the dashboard of a cluster that has recovered from a rolling restart.
func checkGraphs(t *testing.T, b *webtest.Browser, timeRange string) {
	t.Helper()
	var graphs map[string]graph
	if err := json.Unmarshal([]byte(b.Value(readGraphs)), &graphs); err != nil {
		t.Fatal(err)
	}
	lines := map[[2]string]graphLine{}
	for title, g := range graphs {
		if g.Clipped {
			t.Errorf("%s: the legend of %q is cut off", timeRange, title)
		}
		for _, l := range g.Lines {
			if _, repeated := lines[[2]string{title, l.Name}]; repeated || strings.HasPrefix(l.Legend, "until") {
				t.Errorf("%s: the legend of %q has a repeated or outdated entry: %s %s", timeRange, title, l.Name, l.Legend)
			}
			lines[[2]string{title, l.Name}] = l
		}
	}
	check := func(title, name, want string, holds func(l graphLine) bool) {
		if l := lines[[2]string{title, name}]; len(l.Heights) == 0 || !holds(l) {
			t.Errorf("%s: %s, %s: got %+v, want %s", timeRange, title, name, l, want)
		}
	}
	check("Brokers online", "online", "a dip to two thirds, and 3 now", func(l graphLine) bool { return int(slices.Min(l.Heights)) == 63 && l.Legend == "3" })
	check("Unhealthy partitions", "under-replicated", "a peak, and 0 now", func(l graphLine) bool { return slices.Max(l.Heights) > 0 && l.Legend == "0" })
	check("Errors per second", "failed authentications", "0 throughout", func(l graphLine) bool { return slices.Max(l.Heights) == 0 })
	for _, machine := range []string{"db-1", "db-2", "db-3"} {
		check("Request handler idle ratio", machine, "no dip to 0", func(l graphLine) bool { return slices.Min(l.Heights) > 0 })
	}
}
