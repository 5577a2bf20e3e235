package monitoring

import (
	"strings"
	"testing"
)

func TestDashboardID_ValidAndUnique(t *testing.T) {
	if got := dashboardID("prod"); got != "weir-prod" {
		t.Errorf("the id of prod's dashboard is %q", got)
	}
	ids := map[string]string{}
	for _, name := range []string{"prod", "prod.eu", "prod.us", strings.Repeat("a", 100), strings.Repeat("a", 99)} {
		id := dashboardID(name)
		if !idForm.MatchString(id) || ids[id] != "" {
			t.Errorf("cluster %q gets id %q, which Grafana refuses or %q has", name, id, ids[id])
		}
		ids[id] = name
	}
}

func TestDashboard_NewClusterHasNoDistortedRates(t *testing.T) {
	on := func(value float64) []sample { return []sample{{`{instance="a"}`, value}} }
	const late = "_x119 " // the cluster starts after two hours
	promtoolFor(t, Spec{Alerts: allOff()}, []ruleTest{{Name: "new", Interval: "1m", Series: []series{
		{`kafka_server_brokertopicmetrics_bytesin_total{instance="a"}`, late + "0+600x70"},
		{`kafka_server_brokertopicmetrics_replicationbytesin_total{instance="a"}`, late + "0x70"},
		{`node_cpu_seconds_total{instance="a",mode="idle"}`, late + "9000+45x70"},
		{`node_cpu_seconds_total{instance="a",mode="user"}`, late + "9000+15x70"},
	}, Values: []valueAt{
		{Expr: writtenPerDay, At: "2h5m"},
		{Expr: "round(" + writtenPerDay + ")", At: "3h1m", Samples: on(10 * 86400)},
		{Expr: "round(100 * (" + cpuUsage + "))", At: "2h1m", Samples: on(25)},
	}}})
}
