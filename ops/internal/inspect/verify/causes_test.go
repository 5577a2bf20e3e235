package verify

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
)

// The root cause, here a full disk on the failed broker, is kept while its consequences are collapsed.
func TestMarkConsequences_BrokerDown(t *testing.T) {
	findings := []report.Finding{{Machine: "node1, node2", Found: "no probe topic", All: true}, {Machine: "node2", Found: "not in sync"}}
	markConsequences(findings, causeBrokersDown, map[string]bool{"node2": true}, []string{"node1", "node2"})
	rest, why := report.WithoutConsequences(append(findings, report.Finding{Machine: "node2", Found: "its disk is full"}))
	if len(rest) != 1 || rest[0].Found != "its disk is full" || why != "caused by unavailable brokers: node2" {
		t.Errorf("got %+v and %q, want the disk alone, and the cause of the others", rest, why)
	}
}

func TestMarkConsequences_MachineUnreachable(t *testing.T) {
	down := map[string]bool{"node2": true}
	brokers := []report.Finding{{Machine: "node2", Found: "broker 1 does not answer"}, {Machine: "node2", Found: "broker 1 is not registered"}}
	topics := []report.Finding{{Machine: "node2", Found: "broker 1 leads nothing"}, {Machine: "node1", Found: "a throttle was left"}, {Machine: "node1, node2", Found: "no leader"},
		{Machine: "node1", Found: "no way to broker 1", To: "node2"}, {Machine: "node1", Found: "not acknowledged in time", Late: report.AllBrokers}}
	for _, f := range [][]report.Finding{brokers, topics} {
		markConsequences(f, causeUnreachableMachines, down, []string{"node1", "node2"})
	}
	r := report.Report{Cluster: "test", Checks: []report.Result{
		{Name: "machines", Outcome: report.Failed, Findings: []report.Finding{{Machine: "node2", Found: "its container is missing"}}},
		{Name: "brokers", Title: "the declared brokers", Outcome: report.Failed, Findings: brokers}, {Name: "topics", Title: "topics as declared", Outcome: report.Failed, Findings: topics},
	}}
	var short, wide bytes.Buffer
	if err := errors.Join(report.WriteTable(&short, r, table.Style{}), report.WriteWide(&wide, r, table.Style{})); err != nil {
		t.Fatal(err)
	}
	for text, shown := range map[string]bool{
		"its container is missing": true, "does not answer": false, "not registered": false, "leads nothing": false,
		"no way to broker 1": false, "not acknowledged in time": false,
		"a throttle was left": true, "no leader": true, "caused by unreachable machines: node2": true,
	} {
		if strings.Contains(short.String(), text) != shown || !strings.Contains(wide.String(), text) && text[:6] != "caused" {
			t.Errorf("%q: want it shown: %t, and in the wide table; got:\n%s\n%s", text, shown, short.String(), wide.String())
		}
	}
}
