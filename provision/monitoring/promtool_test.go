package monitoring

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"
	"time"

	"go.yaml.in/yaml/v3"

	"weir/provision/connect"
	"weir/provision/hdfs"
	"weir/provision/job/backup"
	"weir/provision/spark"
	"weir/testenv/child"
)

// step is the interval between the samples of a series.
const step = 30 * time.Second

// The subset of promtool's unit test schema that these tests use.
type (
	ruleTests struct {
		RuleFiles []string   `yaml:"rule_files"`
		Interval  string     `yaml:"evaluation_interval"`
		Tests     []ruleTest `yaml:"tests"`
	}
	ruleTest struct {
		Name     string       `yaml:"name"`
		Interval string       `yaml:"interval"`
		Series   []series     `yaml:"input_series"`
		Alerts   []expectedAt `yaml:"alert_rule_test"`
		Values   []valueAt    `yaml:"promql_expr_test"`
	}
	series struct {
		Series string `yaml:"series"`
		Values string `yaml:"values"`
	}
	expectedAt struct {
		At     string     `yaml:"eval_time"`
		Name   string     `yaml:"alertname"`
		Alerts []expected `yaml:"exp_alerts"`
	}
	valueAt struct {
		Expr    string   `yaml:"expr"`
		At      string   `yaml:"eval_time"`
		Samples []sample `yaml:"exp_samples"`
	}
	sample struct {
		Labels string  `yaml:"labels"`
		Value  float64 `yaml:"value"`
	}
	expected struct {
		Labels      map[string]string `yaml:"exp_labels"`
		Annotations map[string]string `yaml:"exp_annotations"`
	}
)

// cause describes the input series that make an alert fire.
type cause struct {
	alert string
	// series is the series that changes, while others stay constant.
	series string
	others []series
	// good and bad are the healthy and unhealthy values or, for a counter, the increase per step. If rises is
	// true, the value keeps growing from bad.
	good, bad      float64
	counter, rises bool
	// value is the value expected in the alert's text.
	value string
	// labels holds the alert's expected labels, except for the severity.
	labels map[string]string
	// lasts is how long the condition keeps holding after the cause is gone.
	lasts time.Duration
}

var onA = map[string]string{"instance": "a"}

var causes = []cause{
	{alert: "PartitionsOffline", series: `weir_partitions_offline`, bad: 3, value: "3"},
	{alert: "PartitionsUnderMinIsr", series: `kafka_server_replicamanager_underminisrpartitioncount{instance="a"}`, bad: 2, value: "2"},
	{alert: "NoController", series: `weir_controller_known`, good: 1},
	{alert: "LogDirectoryOffline", series: `kafka_log_logmanager_offlinelogdirectorycount{instance="a"}`, bad: 1, labels: onA},
	{alert: "UncleanElection", series: `kafka_controller_controllerstats_uncleanleaderelections_total{instance="a"}`, bad: 1, counter: true, lasts: time.Hour},
	{alert: "BrokerDown", series: `weir_broker_up{instance="a"}`, good: 1, labels: onA},
	{
		alert: "DiskFills", series: `weir_disk_free_bytes{instance="a",directory="/data"}`, good: 60, bad: 10,
		others: []series{{`weir_disk_size_bytes{instance="a",directory="/data"}`, "100x1000"}}, labels: map[string]string{"instance": "a", "directory": "/data"},
	},
	{
		alert: "UnevenDisks", series: `weir_disk_free_bytes{instance="a",directory="/data"}`, good: 60, bad: 20, value: "40%",
		others: []series{
			{`weir_disk_size_bytes{instance="a",directory="/data"}`, "100x1000"}, {`weir_disk_size_bytes{instance="b",directory="/data"}`, "100x1000"},
			{`weir_disk_free_bytes{instance="b",directory="/data"}`, "60x1000"},
		},
	},
	{alert: "HdfsBlocksMissing", series: `weir_hdfs_blocks_missing`, bad: 4, value: "4"},
	{alert: "HdfsBlocksUnderReplicated", series: `weir_hdfs_blocks_under_replicated`, others: []series{{"weir_hdfs_datanodes", "3x1000"}}, bad: 4},
	{alert: "ConnectTaskFailed", series: `weir_connect_task_failed{instance="a",connector="copy",task="0"}`, bad: 1, others: supervised, labels: map[string]string{"connector": "copy"}},
	{alert: "ConnectWorkerDown", series: `weir_connect_worker_up{instance="a"}`, good: 1, others: supervised, labels: onA},
	{alert: "MirrorSourceDown", series: `weir_connect_mirror_source_up{instance="a",connector="m"}`, good: 1, others: supervised, labels: map[string]string{"connector": "m"}},
	{alert: "MirrorStalled", series: `weir_connect_mirror_lag_seconds{instance="a",mirror="m"}`, good: 300, bad: 301, others: mirroring("check_age_seconds", "running"), labels: ofMirror},
	{alert: "MirrorStalled", series: `weir_connect_mirror_check_age_seconds{instance="a",mirror="m"}`, good: 59, bad: 150, others: mirroring("lag_seconds", "running"), labels: ofMirror},
	{alert: "MirrorStalled", series: `weir_connect_mirror_running{instance="a",mirror="m"}`, good: 1, others: mirroring("lag_seconds", "check_age_seconds"), labels: ofMirror},
	{alert: "MirrorTopicsBlocked", series: `weir_connect_mirror_blocked_topics{instance="a",mirror="m"}`, bad: 2, value: "2", others: mirroring(), labels: ofMirror},
	{alert: "ConnectSourceDisconnected", series: `weir_connect_source_connected{instance="a",connector="orders",task="0"}`, good: 1, others: supervised, labels: map[string]string{"connector": "orders"}},
	{ // valid for a year
		alert: "ConnectCertificateExpires", series: `weir_connect_certificate_end_timestamp_seconds{instance="a",certificate="rest"}`, good: 22 * 86400, bad: 20 * 86400, value: "19d 23h 30m 30s",
		others: append([]series{{`weir_connect_certificate_start_timestamp_seconds{instance="a",certificate="rest"}`, "-29800000x1000"}}, supervised...),
		labels: map[string]string{"instance": "a", "certificate": "rest"},
	},
	{
		alert: "BackupStale", series: `weir_backup_complete_timestamp_seconds{job="backup-b"}`, good: 86400,
		others: []series{{`weir_backup_interval_seconds{job="backup-b"}`, "30x1000"}}, labels: map[string]string{"job": "backup-b"},
	},
	{alert: "BackupStale", series: `up{job="backup-b"}`, good: 1, labels: map[string]string{"job": "backup-b"}},
	{alert: "BackupFailing", series: `weir_backup_failing{backup="b"}`, bad: 1, labels: map[string]string{"backup": "b"}},
	{alert: "BackupIncomplete", series: `weir_backup_incident_timestamp_seconds{backup="b"}`, good: -86400, bad: 1, labels: map[string]string{"backup": "b"}},
	{alert: "SparkWorkerMissing", series: `weir_spark_workers`, good: 3, bad: 2},
	{ // valid for five years
		alert: "CertificateExpires", series: `weir_certificate_end_timestamp_seconds{instance="a"}`, good: 22 * 86400, bad: 20 * 86400, value: "19d 23h 30m 30s", labels: onA,
		others: []series{{`weir_certificate_start_timestamp_seconds{instance="a"}`, "-155000000x1000"}},
	},
	{ // valid for about 32 days
		alert: "CertificateExpires", series: `weir_certificate_end_timestamp_seconds{instance="a"}`, good: 7 * 86400, bad: 4 * 86400, value: "3d 23h 30m 30s", labels: onA,
		others: []series{{`weir_certificate_start_timestamp_seconds{instance="a"}`, "-2250000x1000"}},
	},
	{
		alert: "RaftCertificateExpires", series: `weir_raft_certificate_end_timestamp_seconds{instance="a",unit="u"}`, good: 7 * 86400, bad: 4 * 86400, value: "3d 23h 29m 30s",
		others: []series{{`weir_raft_certificate_start_timestamp_seconds{instance="a",unit="u"}`, "-2250000x1000"}}, labels: map[string]string{"instance": "a", "unit": "u"},
	},
	{ // valid for a year
		alert: "ClientCertificateExpires", series: `weir_client_certificate_end_timestamp_seconds{user="shop",serial="0A"}`, good: 22 * 86400, bad: 20 * 86400, value: "19d 23h 30m 30s",
		others: []series{{`weir_client_certificate_start_timestamp_seconds{user="shop",serial="0A"}`, "-29800000x1000"}}, labels: map[string]string{"user": "shop", "serial": "0A"},
	},
	{
		alert: "JobCertificateExpires", series: `weir_job_certificate_end_timestamp_seconds`, good: 22 * 86400, bad: 20 * 86400, value: "19d 23h 30m 30s",
		others: []series{{`weir_job_certificate_start_timestamp_seconds`, "-29800000x1000"}},
	},
	{alert: "RaftTrustStoreChanged", series: `weir_raft_truststore_changed{instance="a",unit="u"}`, bad: 1, labels: map[string]string{"instance": "a", "unit": "u"}},
	{alert: "ReplicasBehind", series: `weir_replicas_behind{instance="a"}`, bad: 7, value: "7", labels: onA},
	{alert: "QuorumMemberMissing", series: `weir_quorum_member_up{instance="a"}`, good: 1, labels: onA},
	{alert: "LogCleanerFailed", series: deadCleanersMetric + `{instance="a"}`, bad: 1, labels: onA, others: []series{{uncleanableMetric + `{instance="a",directory="/a"}`, "0x1000"}}},
	{
		alert: "LogCleanerFailed", series: uncleanableMetric + `{instance="a",directory="/b"}`, bad: 2, labels: onA,
		others: []series{{uncleanableMetric + `{instance="a",directory="/a"}`, "0x1000"}, {deadCleanersMetric + `{instance="a"}`, "0x1000"}},
	},
	{alert: "LagGrows", series: `weir_group_lag_seconds{group="billing",topic="orders"}`, bad: 70, rises: true, value: "25m 40s", labels: map[string]string{"group": "billing", "topic": "orders"}},
	{
		alert: "VisitsRejected", series: `weir_calculator_rejected_offset{topic="visits"}`, bad: 1000, counter: true, lasts: 15 * time.Minute,
		others: []series{{`weir_calculator_input_offset{topic="visits"}`, "0+10x1000"}}, labels: map[string]string{"topic": "visits"},
	},
	{
		alert: "CalculatorInputBreak", series: `weir_calculator_break_age_seconds{topic="visits"}`, good: 86400, bad: 60,
		labels: map[string]string{"topic": "visits"},
	},
	{alert: "TransactionOverdue", series: `weir_transaction_overdue_seconds{topic="orders"}`, bad: 15, rises: true, labels: map[string]string{"topic": "orders"}},
	{
		alert: "BrokerBusy", series: `kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidlepercent{instance="a"}`, good: 0.9, bad: 0.1, labels: onA,
		others: []series{{`kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent{instance="a"}`, "0.5x1000"}},
	},
	{alert: "BrokerBusy", series: `kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent{instance="a"}`, good: 0.9, bad: 0.1, labels: onA},
	{alert: "BrokerBusy", series: `kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent{instance="a"}`, good: 1.9, bad: 1.1, labels: onA},
	{
		alert: "NetworkBusy", series: `kafka_server_socket_io_wait_ratio{instance="a",listener="CLIENTS",processor="0"}`, good: 0.9, bad: 0.1,
		others: []series{{`kafka_server_socket_io_wait_ratio{instance="a",listener="INTERNAL",processor="3"}`, "1x1000"}},
		labels: map[string]string{"instance": "a", "listener": "CLIENTS"},
	},
	{alert: "GarbageCollection", series: `jvm_gc_collection_seconds_sum{job="kafka",instance="a"}`, bad: 10, counter: true, labels: onA, lasts: 5 * time.Minute},
	{alert: "LoginsFail", series: `kafka_server_socket_failed_authentication_total{instance="a"}`, bad: 100, counter: true, labels: onA, lasts: 5 * time.Minute},
	{
		alert: "MachineDown", series: `up{job="machine",instance="a"}`, good: 1, labels: onA,
		others: []series{{`up{job="machine",instance="b"}`, "0x1000"}, {`up{job="kafka",instance="b"}`, "1x1000"}, {`up{job="unrelated",instance="c"}`, "0x1000"}},
	},
	{alert: "MonitoringDegraded", series: `up{job="weir",instance="a"}`, good: 1, labels: onA, others: []series{{`up{job="weir-prometheus",instance="a"}`, "1x1000"}}},
	{alert: "MonitoringDegraded", series: `up{job="weir-prometheus",instance="a"}`, good: 1, labels: onA, others: []series{{`up{job="weir",instance="a"}`, "1x1000"}}},
	{
		alert: "MetricsMissing", series: `up{job="kafka",instance="a"}`, good: 1, others: []series{{`up{job="weir",instance="a"}`, "1x1000"}},
		labels: map[string]string{"job": "kafka", "instance": "a"},
	},
}

// supervised describes a worker whose supervisor runs, and a removed worker that has left its last metrics behind.
var supervised = []series{
	{`weir_connect_check_timestamp_seconds{instance="a"}`, "0+30x1000"},
	{`weir_connect_check_timestamp_seconds{instance="b"}`, "-1000x1000"}, {`weir_connect_worker_up{instance="b"}`, "0x1000"},
	{`weir_connect_source_connected{instance="b",connector="orders",task="0"}`, "0x1000"},
	{`weir_connect_certificate_start_timestamp_seconds{instance="b",certificate="rest"}`, "-1000x1000"},
	{`weir_connect_certificate_end_timestamp_seconds{instance="b",certificate="rest"}`, "0x1000"},
}

var ofMirror = map[string]string{"mirror": "m"}

// mirroring adds a mirror to supervised. The named metrics are 1 on the running worker, and the removed worker has left
// a stalled mirror's metrics behind.
func mirroring(metrics ...string) []series {
	all := slices.Clone(supervised)
	for _, name := range metrics {
		all = append(all, series{"weir_connect_mirror_" + name + `{instance="a",mirror="m"}`, "1x1000"})
	}
	for _, name := range []string{"lag_seconds", "check_age_seconds", "blocked_topics"} {
		all = append(all, series{"weir_connect_mirror_" + name + `{instance="b",mirror="m"}`, "999x1000"})
	}
	return all
}

// The measurement moves to another worker, disappears for a minute, and then disappears for good. A third
// worker is down throughout.
func TestAlerts_MirrorWithoutMeasurement(t *testing.T) {
	a := alertOf(t, "MirrorStalled")
	promtool(t, []ruleTest{{Name: "missing", Interval: step.String(), Series: append(mirroring("running"),
		series{`weir_connect_check_timestamp_seconds{instance="c"}`, "0+30x1000"},
		series{`weir_connect_check_timestamp_seconds{instance="down"}`, "0+30x1000"},
		series{`weir_connect_mirror_running{instance="down",mirror="m"}`, "0x1000"},
		series{`weir_connect_mirror_check_age_seconds{instance="a",mirror="m"}`, "1x19 stale"},
		series{`weir_connect_mirror_check_age_seconds{instance="c",mirror="m"}`, "_x22 1x17 stale"},
	), Alerts: []expectedAt{
		{At: "11m", Name: a.Name}, {At: "19m", Name: a.Name}, {At: (20*time.Minute + a.For).String(), Name: a.Name, Alerts: cause{labels: ofMirror}.fires(a)},
	}}})
}

// Each test starts healthy, then has the cause for longer than the alert's "for" duration, and then recovers.
const (
	healthyPeriod = 20 * time.Minute
	longer        = 10 * time.Minute
	after         = 20 * time.Minute
)

// values returns the samples of a series in which the cause begins at from and lasts for the given duration.
func (c cause) values(from, lasts time.Duration) string {
	var all []string
	value := c.good
	if c.counter {
		value = 0
	}
	for at := time.Duration(0); at <= from+lasts+c.lasts+after; at += step {
		bad := at >= from && at < from+lasts
		switch {
		case c.counter && bad:
			value += c.bad
		case c.counter:
			value += c.good
		case bad && c.rises && value >= c.bad:
			value += step.Seconds()
		case bad:
			value = c.bad
		default:
			value = c.good
		}
		all = append(all, fmt.Sprint(value))
	}
	return strings.Join(all, " ")
}

func (c cause) fires(a Alert) []expected {
	labels := map[string]string{"severity": a.Severity}
	texts := []string{"{{ $value }}", c.value, "{{ $value | humanizeDuration }}", c.value, "{{ $value | humanizePercentage }}", c.value}
	for name, value := range c.labels {
		labels[name] = value
		texts = append(texts, "{{ $labels."+name+" }}", value)
	}
	text := strings.NewReplacer(texts...)
	return []expected{{labels, map[string]string{"summary": text.Replace(a.Description), "next": text.Replace(a.Next), "runbook": a.Runbook}}}
}

func alertOf(t *testing.T, name string) Alert {
	for _, a := range Alerts {
		if a.Name == name {
			return a
		}
	}
	t.Fatalf("there is no alert %s", name)
	return Alert{}
}

// A pair raises each alert once, and with the same labels and text as a single server.
func TestAlerts_FireAndResolve(t *testing.T) {
	for _, a := range Alerts {
		if a.Component == watchdogPart { // see TestWatchdog_AlwaysFires
			continue
		}
		t.Run(a.Name, func(t *testing.T) {
			t.Parallel()
			others := allOff()
			delete(others, a.Name)
			tests := testsOf(a)
			if len(tests) == 0 {
				t.Fatalf("nothing causes %s", a.Name)
			}
			if a.Component != pairPart {
				promtoolFor(t, Spec{Alerts: others}, tests)
			}
			for i := range tests {
				tests[i].Series = fromBothExporters(tests[i].Series)
			}
			promtoolFor(t, Spec{Alerts: others, SecondHome: "b"}, tests)
		})
	}
}

// testsOf returns a test for each cause of an alert.
func testsOf(a Alert) (all []ruleTest) {
	for _, c := range causes {
		if c.alert != a.Name {
			continue
		}
		lasts := a.For + longer
		all = append(all, ruleTest{Name: c.alert, Interval: step.String(), Series: append(slices.Clip(c.others), series{c.series, c.values(healthyPeriod, lasts)}), Alerts: []expectedAt{
			{At: (healthyPeriod - step).String(), Name: c.alert},
			{At: (healthyPeriod + lasts - step).String(), Name: c.alert, Alerts: c.fires(a)},
			{At: (healthyPeriod + lasts + c.lasts + after).String(), Name: c.alert},
		}})
	}
	return all
}

// fromBothExporters returns the series as a pair stores them, with two copies of each one that weir's exporter reports.
func fromBothExporters(given []series) (all []series) {
	for _, s := range given {
		name, labels, _ := strings.Cut(strings.TrimSuffix(s.Series, "}"), "{")
		if !strings.HasPrefix(name, "weir_") || strings.HasPrefix(name, "weir_connect_") || strings.HasPrefix(name, "weir_raft_") {
			all = append(all, s)
			continue
		}
		for _, machine := range []string{"a", "b"} {
			all = append(all, series{fmt.Sprintf("%s{%s=%q,%s}", name, exporterLabel, machine, labels), s.Values})
		}
	}
	return all
}

// The first exporter is lost while the alert is pending, which must not restart its timer.
func TestAlerts_SurviveLossOfExporter(t *testing.T) {
	a := alertOf(t, "ReplicasBehind")
	promtoolFor(t, Spec{SecondHome: "b"}, []ruleTest{{Name: "lost", Interval: step.String(), Series: []series{
		{`weir_replicas_behind{instance="c",exporter="a"}`, "7x4 stale"}, {`weir_replicas_behind{instance="c",exporter="b"}`, "_x3 7x20"},
	}, Alerts: []expectedAt{{At: a.For.String(), Name: a.Name, Alerts: cause{value: "7", labels: map[string]string{"instance": "c"}}.fires(a)}}}})
}

// Both groups have a constant lag in records. One keeps pace with its producers, and the other has stopped, so its records will expire.
func TestAlerts_ConstantLagFiresOnlyWithoutProgress(t *testing.T) {
	a := alertOf(t, "LagGrows")
	promtool(t, []ruleTest{{Name: "constant", Interval: step.String(), Series: []series{
		{`weir_group_lag_records{group="steady",topic="t"}`, "50x60"}, {`weir_group_lag_seconds{group="steady",topic="t"}`, strings.Repeat("300 301 299 ", 20) + "300"},
		{`weir_group_lag_records{group="stopped",topic="t"}`, "50x60"}, {`weir_group_lag_seconds{group="stopped",topic="t"}`, "0+30x60"},
	}, Alerts: []expectedAt{{At: "30m", Name: a.Name, Alerts: cause{value: "30m 0s", labels: map[string]string{"group": "stopped", "topic": "t"}}.fires(a)}}}})
}

// A recovery elects leaders after 10 minutes, and another unclean election follows after 30 minutes.
func TestAlerts_IgnoreElectionsOfQuorumRecovery(t *testing.T) {
	a := alertOf(t, "UncleanElection")
	fires := cause{}.fires(a)
	input := func(recovered string) []series {
		return []series{
			{uncleanElections + `{instance="a",cluster="prod"}`, "0x20 50x39 51x200"},
			{`weir_quorum_recovery_timestamp_seconds{instance="b",cluster="` + recovered + `"}`, "_x19 600x250"},
		}
	}
	at := func(when string, alerts ...expected) expectedAt {
		return expectedAt{At: when, Name: a.Name, Alerts: alerts}
	}
	promtool(t, []ruleTest{
		{Name: "recovered", Interval: step.String(), Series: input("prod"), Alerts: []expectedAt{at("11m"), at("15m"), at("19m"), at("29m"), at("31m", fires...), at("100m")}},
		{Name: "another cluster", Interval: step.String(), Series: input("test"), Alerts: []expectedAt{at("11m", fires...), at("29m", fires...)}},
	})
}

func TestWatchdog_AlwaysFires(t *testing.T) {
	a := alertOf(t, "Watchdog")
	fires := cause{labels: map[string]string{"cluster": "prod"}}.fires(a)
	for _, second := range []string{"", "b"} {
		promtoolFor(t, Spec{Cluster: "prod", SecondHome: second, Watchdog: true}, []ruleTest{{Name: "no metrics", Interval: step.String(), Alerts: []expectedAt{
			{At: "0s", Name: a.Name, Alerts: fires}, {At: "1h", Name: a.Name, Alerts: fires},
		}}})
	}
}

func TestDashboard_CountsPairOnce(t *testing.T) {
	one := ruleTest{Name: "pair", Interval: step.String(), Series: fromBothExporters([]series{
		{`weir_broker_up{instance="a"}`, "1"}, {`weir_broker_up{instance="b"}`, "1"}, {`weir_broker_up{instance="c"}`, "0"},
		{`weir_partitions_offline`, "4"}, {`weir_partitions_under_replicated`, "5"}, {`weir_group_lag_seconds{group="g",topic="t"}`, "6"},
		{`weir_disk_free_bytes{instance="a",directory="/1"}`, "1"}, {`weir_disk_size_bytes{instance="a",directory="/1"}`, "4"},
		{`weir_broker_write_bytes_per_second{instance="a"}`, "7"}, {`weir_broker_read_bytes_per_second{instance="a"}`, "8"},
		{`weir_topic_write_bytes_per_second{topic="t"}`, "9"},
	})}
	want := map[string]sample{
		"online": {"{}", 2}, "declared": {"{}", 3}, "offline": {"{}", 4}, "under-replicated": {"{}", 5},
		"Consumer lag by group": {`{group="g"}`, 6}, "Free disk space": {`{instance="a"}`, 0.25},
		"Writes to leaders": {`{instance="a"}`, 7}, "Reads by groups (estimated)": {`{instance="a"}`, 8}, "Writes to the busiest topics": {`{topic="t"}`, 9},
	}
	for name, l := range dashboardLines(step) {
		if strings.Contains(l.Expr, "weir_") && l.Expr != untilFull {
			one.Values = append(one.Values, valueAt{Expr: l.Expr, At: "0s", Samples: []sample{want[name]}})
		}
	}
	promtool(t, []ruleTest{one})
}

// dashboardLines returns the lines of a graph with the given step, by their name or else their panel's title.
func dashboardLines(graphStep time.Duration) map[string]lines {
	all := map[string]lines{}
	for _, r := range (Spec{}).dashboard() {
		for _, p := range r.Panels {
			for _, l := range p.Lines {
				l.Expr = strings.ReplaceAll(l.Expr, stepVariable, graphStep.String())
				all[cmp.Or(l.Name, p.Title)] = l
			}
		}
	}
	return all
}

// A single scrape shows a fault, and only one exporter of the pair observes it. The steps match the console's ranges.
func TestDashboard_ShowsShortFaultInEveryRange(t *testing.T) {
	const fault = 10*time.Minute + step
	gauge := func(good, bad int) string { return fmt.Sprintf("%dx20 %d %[1]dx200", good, bad) }
	const counter = "0x20 300x200"
	one := ruleTest{Name: "fault", Interval: step.String(), Series: []series{
		{`weir_brokers_up_min{exporter="a"}`, gauge(3, 2)}, {`weir_brokers_up_min{exporter="b"}`, gauge(3, 3)},
		{`weir_partitions_offline_max{exporter="a"}`, gauge(0, 4)}, {`weir_partitions_offline{exporter="a"}`, gauge(0, 0)},
		{`weir_partitions_under_replicated_max{exporter="a"}`, gauge(0, 5)}, {`weir_partitions_under_replicated_max{exporter="b"}`, gauge(0, 0)},
		{`kafka_server_replicamanager_underminisrpartitioncount`, gauge(0, 6)},
		{`kafka_server_brokertopicmetrics_failedproducerequests_total`, counter}, {`kafka_server_brokertopicmetrics_failedfetchrequests_total`, counter},
		{`kafka_server_socket_failed_authentication_total`, counter}, {`jvm_gc_collection_seconds_sum{job="kafka"}`, counter},
	}}
	want := map[string]float64{
		"online": 2, "offline": 4, "under-replicated": 5, "under min ISR": 6,
		"failed produce requests": 1, "failed fetch requests": 1, "failed authentications": 1, "GC time": 1,
	}
	for _, graphStep := range []time.Duration{step, 90 * time.Second, 6 * time.Minute, 42 * time.Minute} {
		next := (fault + graphStep - 1).Truncate(graphStep) // the first point that is not before the fault
		all := dashboardLines(graphStep)
		for name, value := range want {
			one.Values = append(one.Values, valueAt{Expr: "round(" + all[name].Expr + ")", At: next.String(), Samples: []sample{{"{}", value}}})
		}
		one.Values = append(one.Values, valueAt{Expr: all["online"].Expr, At: (next + 2*graphStep).String(), Samples: []sample{{"{}", 3}}})
	}
	promtoolFor(t, Spec{Alerts: allOff()}, []ruleTest{one})
}

// allOff disables all alerts, which promtool would spend most of its time evaluating.
func allOff() map[string]string {
	off := map[string]string{}
	for _, name := range names() {
		off[name] = Off
	}
	return off
}

// A combined node starts its controller's threads first. The broker's average then appears, and is 0 at first.
func TestDashboard_IdleRatioThroughRestart(t *testing.T) {
	one := ruleTest{Name: "restart", Interval: step.String(), Series: []series{
		{`kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidlepercent{instance="a",job="kafka"}`, "0.5 stale _ 0 0.25"},
		{bothIdle + `{instance="a",job="kafka"}`, "0.75 stale 1 0.5 0.75"},
	}}
	on := func(value float64) []sample { return []sample{{`{instance="a"}`, value}} }
	for i, want := range [][]sample{on(0.5), nil, on(1), nil, on(0.25)} {
		one.Values = append(one.Values, valueAt{Expr: dashboardLines(step)["Request handler idle ratio"].Expr, At: (time.Duration(i) * step).String(), Samples: want})
	}
	promtool(t, []ruleTest{one})
}

// Every metric has two series for one machine and group. A line must merge them, and keep only the label in its legend.
func TestDashboard_OneLegendEntryPerName(t *testing.T) {
	one := ruleTest{Name: "legends", Interval: "1m"}
	metrics := map[string]bool{}
	for _, l := range dashboardLines(step) {
		for _, name := range regexp.MustCompile(`\b(weir|kafka|jvm|node)_\w+`).FindAllString(l.Expr, -1) {
			metrics[name] = true
		}
		want := sample{"{}", 1}
		if l.By != "" {
			want.Labels = "{" + l.By + `="a"}`
		}
		one.Values = append(one.Values, valueAt{Expr: "(" + l.Expr + ") * 0 + 1", At: "3h", Samples: []sample{want}})
	}
	for name := range metrics {
		for _, other := range []string{"1", "2"} {
			labels := `{instance="a",group="a",topic="a",job="kafka",request="Produce",quantile="0.99",mode="idle",other="` + other + `"}`
			one.Series = append(one.Series, series{name + labels, "1+1x180"})
		}
	}
	promtoolFor(t, Spec{Alerts: allOff()}, []ruleTest{one})
}

// restart exceeds the longest broker downtime measured in a rolling restart on a busy host.
const restart = 90 * time.Second

// In a rolling restart, each broker goes down once, immediately after the previous one returns.
func TestAlerts_QuietDuringRollingRestart(t *testing.T) {
	one := ruleTest{Name: "roll", Interval: step.String(), Series: []series{
		{`up{job="weir",instance="a"}`, "1x200"}, {`weir_controller_known`, "1x40 0 1x100"}, {`weir_hdfs_datanodes`, "3x200"}, {`weir_spark_workers`, "3x200"}, supervised[0],
	}}
	for i, machine := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		for _, c := range causes {
			switch c.alert {
			case "BrokerDown", "ReplicasBehind", "QuorumMemberMissing", "BrokerBusy", "NetworkBusy", "MetricsMissing":
				name := strings.Replace(c.series, `instance="a"`, `instance="`+machine+`"`, 1)
				one.Series = append(one.Series, series{name, c.values(healthyPeriod+time.Duration(i)*restart, restart)})
			}
		}
	}
	for _, a := range Alerts {
		for at := healthyPeriod; at < healthyPeriod+15*time.Minute; at += step {
			one.Alerts = append(one.Alerts, expectedAt{At: at.String(), Name: a.Name})
		}
	}
	promtool(t, []ruleTest{one})
	one.Series = fromBothExporters(one.Series)
	promtoolFor(t, Spec{SecondHome: "b"}, []ruleTest{one})
}

// A disk that loses 1% of its initial free space every 15 minutes is full after 25 hours, so 20 hours remain
// after 5.
func TestUntilFull_PredictsTimeToFullDisk(t *testing.T) {
	promtool(t, []ruleTest{{Name: "disks", Interval: "15m", Series: []series{
		{`weir_disk_free_bytes{instance="fills",directory="/1"}`, "2400-24x50"}, {`weir_disk_free_bytes{instance="fills",directory="/2"}`, "2400x50"},
		{`weir_disk_free_bytes{instance="stays",directory="/1"}`, "2400x50"}, {`weir_disk_free_bytes{instance="new",directory="/1"}`, "_x19 2400-24x30"},
	}, Values: []valueAt{{Expr: "round(24 * " + untilFull + ")", At: "5h", Samples: []sample{{`{instance="fills"}`, 20}, {`{instance="stays"}`, 24 * 365}}}}}})
}

func TestAlerts_MetricsMissing(t *testing.T) {
	a := alertOf(t, "MetricsMissing")
	missing := cause{labels: map[string]string{"job": "weir"}}.fires(a)
	missing[0].Annotations["summary"] = strings.ReplaceAll(missing[0].Annotations["summary"], "{{ $labels.instance }}", "")
	promtool(t, []ruleTest{{Name: "nothing", Interval: step.String(), Series: []series{{"other", "1x100"}}, Alerts: []expectedAt{
		{At: (a.For - step).String(), Name: a.Name}, {At: (a.For + step).String(), Name: a.Name, Alerts: missing},
	}}})
}

// An invalid expression would only show up as an empty panel in Prometheus and Grafana.
func TestDashboard_ExpressionsAreValid(t *testing.T) {
	type record struct {
		Record string `yaml:"record"`
		Expr   string `yaml:"expr"`
	}
	var all []record
	for _, l := range dashboardLines(step) {
		all = append(all, record{fmt.Sprintf("line_%d", len(all)), l.Expr})
	}
	file := filepath.Join(t.TempDir(), "rules.yml")
	text, err := yaml.Marshal(map[string]any{"groups": []map[string]any{{"name": "dashboard", "rules": all}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(child.Program(t, "promtool"), "check", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	if _, err := template.New("console").Parse(Spec{Cluster: "prod"}.Console()); err != nil {
		t.Errorf("Prometheus cannot serve the page: %v", err)
	}
}

// promtool runs the rule tests with Prometheus's promtool, for a single server.
func promtool(t *testing.T, tests []ruleTest) {
	t.Helper()
	promtoolFor(t, Spec{}, tests)
}

// promtoolFor runs the rule tests against the rules of a spec that has all components.
func promtoolFor(t *testing.T, s Spec, tests []ruleTest) {
	t.Helper()
	s.Parts = []string{ClientCertificates, backup.Component, connect.Component, hdfs.Component, spark.Component}
	dir := t.TempDir()
	text, err := yaml.Marshal(ruleTests{[]string{"alerts.yml"}, step.String(), tests})
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"alerts.yml": s.Rules(), "test.yml": string(text)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(child.Program(t, "promtool"), "test", "rules", "test.yml")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%.20000s", err, out)
	}
}
