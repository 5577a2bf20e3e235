package monitoring

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// row is a dashboard row. Its title is the question that its panels address.
type row struct {
	Question string  `json:"question"`
	Panels   []panel `json:"panels"`
}

// panel is a time series graph.
type panel struct {
	Title string `json:"title"`
	// Unit is the Grafana unit identifier.
	Unit  string  `json:"unit"`
	Lines []lines `json:"lines"`
}

// lines describes the series of one expression. The legend uses the value of the label By, or else the fixed
// Name.
type lines struct {
	Expr string `json:"expr"`
	By   string `json:"by,omitempty"`
	Name string `json:"name,omitempty"`
	// Needs is the history without which the expression has no result, such as "one hour".
	Needs string `json:"needs,omitempty"`
}

// stepVariable represents the time between two points of a graph. Grafana and the console page both replace it.
const stepVariable = "$__interval"

// stepSeconds returns the scrape interval in whole seconds, which is the shortest step of a graph.
func (s Spec) stepSeconds() int {
	return int(math.Ceil(cmp.Or(s.Interval, DefaultInterval).Seconds()))
}

// dashboard shows whether a cluster is healthy, how fast it is, and when it will run out of space. Both
// exporters of a pair report every weir_ series, so no expression may add them up. Every expression drops all
// labels but the one in its legend; otherwise, a change of another label would repeat the legend's entry.
func (s Spec) dashboard() []row {
	return append([]row{s.healthRow()}, otherRows...)
}

// healthRow shows the worst value of each step, because a plain query skips everything between two points, which is
// 42 minutes in a graph of a week. As in the alerts, a fault counts if either exporter observes it. The metrics without
// _min and _max cover the history from before an exporter had those.
func (s Spec) healthRow() row {
	overStep := func(function, expr string) string {
		return fmt.Sprintf("%s((%s)[%s:%ds])", function, expr, stepVariable, s.stepSeconds())
	}
	lowest := func(expr string) string { return overStep("min_over_time", expr) }
	highest := func(expr string) string { return overStep("max_over_time", expr) }
	return row{"Health", []panel{
		{"Brokers online", "short", []lines{
			{Expr: lowest(`min(weir_brokers_up_min) or sum(min by (instance) (weir_broker_up))`), Name: "online"},
			{Expr: lowest(`count(max by (instance) (weir_broker_up))`), Name: "declared"},
		}},
		{"Unhealthy partitions", "short", []lines{
			{Expr: highest(`max(weir_partitions_offline_max or weir_partitions_offline)`), Name: "offline"},
			{Expr: highest(`max(weir_partitions_under_replicated_max or weir_partitions_under_replicated)`), Name: "under-replicated"},
			{Expr: highest(`sum(kafka_server_replicamanager_underminisrpartitioncount)`), Name: "under min ISR"},
		}},
		{"Errors per second", "short", []lines{
			{Expr: highest(`sum(rate(kafka_server_brokertopicmetrics_failedproducerequests_total[5m]))`), Name: "failed produce requests"},
			{Expr: highest(`sum(rate(kafka_server_brokertopicmetrics_failedfetchrequests_total[5m]))`), Name: "failed fetch requests"},
			{Expr: highest(`sum(rate(kafka_server_socket_failed_authentication_total[5m]))`), Name: "failed authentications"},
		}},
		{"GC time", "percentunit", []lines{{Expr: highest(`sum by (instance) (rate(jvm_gc_collection_seconds_sum{job="kafka"}[5m]))`), By: "instance"}}},
	}}
}

var otherRows = []row{
	{"Performance", []panel{
		{"Produce latency (p99)", "ms", []lines{{Expr: `max by (instance) (kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"})`, By: "instance"}}},
		{"Consumer lag by group", "s", []lines{{Expr: `topk(10, max by (group) (weir_group_lag_seconds))`, By: "group"}}},
		{"Throughput", "Bps", []lines{
			{Expr: `sum(rate(kafka_server_brokertopicmetrics_bytesin_total[5m]))`, Name: "in"}, {Expr: `sum(rate(kafka_server_brokertopicmetrics_bytesout_total[5m]))`, Name: "out"},
		}},
		// After a start, Kafka reports 0 until it first computes this moving average.
		{"Request handler idle ratio", "percentunit", []lines{{Expr: `min by (instance) (` + idleThreads + ` > 0)`, By: "instance"}}},
	}},
	{"Traffic", []panel{
		{"Writes to leaders", "Bps", []lines{{Expr: `max by (instance) (weir_broker_write_bytes_per_second)`, By: "instance"}}},
		{"Reads by groups (estimated)", "Bps", []lines{{Expr: `max by (instance) (weir_broker_read_bytes_per_second)`, By: "instance"}}},
		{"Writes to the busiest topics", "Bps", []lines{{Expr: `topk(10, max by (topic) (weir_topic_write_bytes_per_second))`, By: "topic"}}},
	}},
	{"Capacity", []panel{
		{"Free disk space", "percentunit", []lines{{Expr: `min by (instance) (weir_disk_free_bytes / weir_disk_size_bytes)`, By: "instance"}}},
		{"Days until disk full (max 365)", "short", []lines{{Expr: untilFull, By: "instance", Needs: "three hours"}}},
		{"Data written per day", "bytes", []lines{{Expr: writtenPerDay, By: "instance", Needs: "one hour"}}},
	}},
	{"Machines", []panel{
		{"Available memory", "percentunit", []lines{{Expr: `min by (instance) (node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes)`, By: "instance"}}},
		{"CPU usage", "percentunit", []lines{{Expr: cpuUsage, By: "instance"}}},
	}},
}

// writtenPerDay extrapolates the last hour. It requires an hour of history, because rate divides by the whole window.
const writtenPerDay = `sum by (instance) ((rate(kafka_server_brokertopicmetrics_bytesin_total[1h])` +
	` + rate(kafka_server_brokertopicmetrics_replicationbytesin_total[1h]))` +
	` and last_over_time(kafka_server_brokertopicmetrics_bytesin_total[1h] offset 1h)) * 86400`

// cpuUsage divides by the time in all modes, so that the time before the first scrape does not count as busy.
const cpuUsage = `1 - sum by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m]))` +
	` / sum by (instance) (rate(node_cpu_seconds_total[5m]))`

// untilFull computes the days until a broker's first disk is full, based on the last day's growth and capped at
// 365. It requires at least three hours of history.
const untilFull = `min by (instance) (clamp_max(weir_disk_free_bytes / clamp_min(-deriv(weir_disk_free_bytes[1d]) * 86400, 1), 365) and weir_disk_free_bytes offset 3h)`

// consoleName is the file name of the console page, and ConsolePath is its URL path in Prometheus.
const (
	consoleName = "weir.html"
	ConsolePath = "/consoles/" + consoleName
)

// page renders the dashboard without Grafana. Prometheus serves it as a console template, although it contains
// no template actions.
//
//go:embed console.html
var page string

// Console returns the dashboard page that Prometheus serves.
func (s Spec) Console() string {
	data, err := json.Marshal(s.dashboard())
	if err != nil {
		panic(err) // marshaling these types cannot fail
	}
	return strings.NewReplacer("CLUSTER", s.Cluster, "DASHBOARD", string(data), "MIN_STEP", strconv.Itoa(s.stepSeconds())).Replace(page)
}

const (
	// datasource is the UID of the Prometheus data source in Grafana.
	datasource = "weir"
	// columns is the width of Grafana's grid, and panelHeight is a panel's height in grid units.
	columns, panelHeight = 24, 7
)

// idForm matches valid Grafana dashboard UIDs (pkg/util/shortid_generator.go).
var idForm = regexp.MustCompile(`^[a-zA-Z0-9_-]{1,40}$`)

// dashboardID returns a stable UID for the cluster's dashboard, so that links keep working.
func dashboardID(cluster string) string {
	if id := "weir-" + cluster; idForm.MatchString(id) {
		return id
	}
	return fmt.Sprintf("weir-%x", sha256.Sum256([]byte(cluster)))[:40]
}

// Grafana returns the dashboard as Grafana JSON.
func (s Spec) Grafana() string {
	source := map[string]string{"type": "prometheus", "uid": datasource}
	var panels []map[string]any
	id, y := 0, 0
	add := func(p map[string]any, x, width, height int) {
		id++
		p["id"], p["gridPos"] = id, map[string]int{"x": x, "y": y, "w": width, "h": height}
		panels = append(panels, p)
	}
	for _, r := range s.dashboard() {
		add(map[string]any{"type": "row", "title": r.Question, "collapsed": false, "panels": []any{}}, 0, columns, 1)
		y++
		width := columns / len(r.Panels)
		for i, p := range r.Panels {
			var targets []map[string]any
			for n, l := range p.Lines {
				legend := l.Name
				if l.By != "" {
					legend = "{{" + l.By + "}}"
				}
				targets = append(targets, map[string]any{"refId": string(rune('A' + n)), "expr": l.Expr, "legendFormat": legend, "datasource": source})
			}
			defaults := map[string]any{"unit": p.Unit, "min": 0}
			if needs := p.Lines[0].Needs; needs != "" {
				defaults["noValue"] = "needs " + needs + " of metrics"
			}
			add(map[string]any{
				"type": "timeseries", "title": p.Title, "datasource": source, "targets": targets, "interval": fmt.Sprintf("%ds", s.stepSeconds()),
				"fieldConfig": map[string]any{"defaults": defaults, "overrides": []any{}},
			}, i*width, width, panelHeight)
		}
		y += panelHeight
	}
	text, err := json.MarshalIndent(map[string]any{
		"uid": dashboardID(s.Cluster), "title": "Kafka cluster " + s.Cluster, "tags": []string{"weir"}, "schemaVersion": 38, "refresh": "30s",
		"time": map[string]string{"from": "now-6h", "to": "now"}, "panels": panels,
		"templating": map[string]any{"list": []any{}}, "annotations": map[string]any{"list": []any{}},
	}, "", "  ")
	if err != nil {
		panic(err) // marshaling these types cannot fail
	}
	return string(text) + "\n"
}

// provisioning returns the Grafana provisioning files, by name, that load the dashboard and use the given
// Prometheus server as its data source.
func (s Spec) provisioning(server string) map[string]string {
	return map[string]string{
		"datasources.yml": fmt.Sprintf(fileHeader+"apiVersion: 1\ndatasources:\n  - {name: weir, uid: %s, type: prometheus, access: proxy, url: %q}\n", datasource, "http://"+server),
		"dashboards.yml":  fileHeader + "apiVersion: 1\nproviders:\n  - {name: weir, options: {path: " + configDir + "/grafana}}\n",
	}
}
