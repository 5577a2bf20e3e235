package monitoring

import (
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// row has the panels that answer one question.
type row struct {
	Question string  `json:"question"`
	Panels   []panel `json:"panels"`
}

// panel shows series over time.
type panel struct {
	Title string `json:"title"`
	// Unit is Grafana's name of it.
	Unit  string  `json:"unit"`
	Lines []lines `json:"lines"`
}

// lines are the series of one expression, each called by the value of a label, or all by a name.
type lines struct {
	Expr string `json:"expr"`
	By   string `json:"by,omitempty"`
	Name string `json:"name,omitempty"`
}

// dashboard answers whether a cluster is healthy, is fast, and will fill up.
var dashboard = []row{
	{"Is it healthy?", []panel{
		{"Brokers that answer", "short", []lines{{Expr: `sum(weir_broker_up)`, Name: "answer"}, {Expr: `count(weir_broker_up)`, Name: "declared"}}},
		{"Partitions in trouble", "short", []lines{
			{Expr: `sum(weir_partitions_offline)`, Name: "without a leader"}, {Expr: `sum(weir_partitions_under_replicated)`, Name: "with replicas behind"},
			{Expr: `sum(kafka_server_replicamanager_underminisrpartitioncount)`, Name: "refuse writes"},
		}},
		{"Errors, a second", "short", []lines{
			{Expr: `sum(rate(kafka_server_brokertopicmetrics_failedproducerequests_total[5m]))`, Name: "failed writes"},
			{Expr: `sum(rate(kafka_server_brokertopicmetrics_failedfetchrequests_total[5m]))`, Name: "failed reads"},
			{Expr: `sum(rate(kafka_server_socket_failed_authentication_total[5m]))`, Name: "failed logins"},
		}},
		{"Time in garbage collection", "percentunit", []lines{{Expr: `sum by (instance) (rate(jvm_gc_collection_seconds_sum{job="kafka"}[5m]))`, By: "instance"}}},
	}},
	{"Is it fast?", []panel{
		{"Time of a write, 99 of 100", "ms", []lines{{Expr: `kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"}`, By: "instance"}}},
		{"Behind by group", "s", []lines{{Expr: `topk(10, max by (group) (weir_group_lag_seconds))`, By: "group"}}},
		{"Bytes a second", "Bps", []lines{
			{Expr: `sum(rate(kafka_server_brokertopicmetrics_bytesin_total[5m]))`, Name: "in"}, {Expr: `sum(rate(kafka_server_brokertopicmetrics_bytesout_total[5m]))`, Name: "out"},
		}},
		{"Idle threads for requests", "percentunit", []lines{{Expr: idleThreads, By: "instance"}}},
	}},
	{"Will it fill up?", []panel{
		{"Free space for data", "percentunit", []lines{{Expr: `min by (instance) (weir_disk_free_bytes / weir_disk_size_bytes)`, By: "instance"}}},
		{"Days until full, up to 365", "short", []lines{{Expr: untilFull, By: "instance"}}},
		{"Data written, a day", "bytes", []lines{{Expr: `sum by (instance) (rate(kafka_server_brokertopicmetrics_bytesin_total[1h]) + rate(kafka_server_brokertopicmetrics_replicationbytesin_total[1h])) * 86400`, By: "instance"}}},
	}},
	{"Are the machines busy?", []panel{
		{"Free memory", "percentunit", []lines{{Expr: `node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes`, By: "instance"}}},
		{"Busy processors", "percentunit", []lines{{Expr: `1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m]))`, By: "instance"}}},
	}},
}

// untilFull is the number of days until the first of a broker's disks is full, at the rate of the last day; 365 where that
// is later, or never. What was seen for less than three hours foretells nothing.
const untilFull = `min by (instance) (clamp_max(weir_disk_free_bytes / clamp_min(-deriv(weir_disk_free_bytes[1d]) * 86400, 1), 365) and weir_disk_free_bytes offset 3h)`

// consoleName is the page's file, and ConsolePath its path in Prometheus.
const (
	consoleName = "weir.html"
	ConsolePath = "/consoles/" + consoleName
)

// page shows the dashboard without Grafana: a console template of Prometheus, which fills in nothing.
//
//go:embed console.html
var page string

// Console is the page that Prometheus serves.
func (s Spec) Console() string {
	data, err := json.Marshal(dashboard)
	if err != nil {
		panic(err) // these types always encode
	}
	return strings.NewReplacer("CLUSTER", s.Cluster, "DASHBOARD", string(data)).Replace(page)
}

const (
	// datasource is the id by which the dashboard finds Prometheus.
	datasource = "weir"
	// columns is the width of Grafana's grid, panelHeight that of a panel in its units.
	columns, panelHeight = 24, 7
)

// idForm matches the ids that Grafana accepts for dashboards (pkg/util/shortid_generator.go).
var idForm = regexp.MustCompile(`^[a-zA-Z0-9_-]{1,40}$`)

// dashboardID is the same for a cluster at any time, so that links stay.
func dashboardID(cluster string) string {
	if id := "weir-" + cluster; idForm.MatchString(id) {
		return id
	}
	return fmt.Sprintf("weir-%x", sha256.Sum256([]byte(cluster)))[:40]
}

// Grafana is the dashboard in Grafana's form.
func (s Spec) Grafana() string {
	source := map[string]string{"type": "prometheus", "uid": datasource}
	var panels []map[string]any
	id, y := 0, 0
	add := func(p map[string]any, x, width, height int) {
		id++
		p["id"], p["gridPos"] = id, map[string]int{"x": x, "y": y, "w": width, "h": height}
		panels = append(panels, p)
	}
	for _, r := range dashboard {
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
			add(map[string]any{
				"type": "timeseries", "title": p.Title, "datasource": source, "targets": targets,
				"fieldConfig": map[string]any{"defaults": map[string]any{"unit": p.Unit, "min": 0}, "overrides": []any{}},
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
		panic(err) // as above
	}
	return string(text) + "\n"
}

// provisioning has Grafana load the dashboard, and ask this Prometheus: files for its directory provisioning, by name.
func (s Spec) provisioning(server string) map[string]string {
	return map[string]string{
		"datasources.yml": fmt.Sprintf(fileHeader+"apiVersion: 1\ndatasources:\n  - {name: weir, uid: %s, type: prometheus, access: proxy, url: %q}\n", datasource, "http://"+server),
		"dashboards.yml":  fileHeader + "apiVersion: 1\nproviders:\n  - {name: weir, options: {path: " + configDir + "/grafana}}\n",
	}
}
