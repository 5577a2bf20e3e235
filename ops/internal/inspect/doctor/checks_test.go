package doctor

import (
	"errors"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
)

// justStarted returns the status of two brokers that started a moment ago, after a fault on machine a.
func justStarted(fault func(*status.Status)) status.Status {
	s := status.Status{Kafka: &status.Kafka{}}
	for id, name := range []string{"a", "b"} {
		s.Kafka.Brokers = append(s.Kafka.Brokers, status.Broker{ID: int32(id), Machine: name, Answers: true, Registered: true})
		s.Machines = append(s.Machines, status.Machine{Name: name, Reachable: true, Services: []status.Service{
			{Unit: "kafka.service", Active: "active", Sub: "running", PID: 1, SinceSeconds: 9},
		}})
	}
	if fault != nil {
		fault(&s)
	}
	return s
}

func stopBroker(s *status.Status)    { s.Machines[0].Services[0].Active = "inactive" }
func silenceBroker(s *status.Status) { s.Kafka.Brokers[0].Answers = false }
func fenceBroker(s *status.Status)   { s.Kafka.Brokers[0].Registered = false }

func TestDiagnosis_AgreesWithChecks(t *testing.T) {
	lagging := report.Finding{Machine: "a", Found: "broker 0 is not in the ISR", Next: "`ops logs a`"}
	cut := report.Finding{Kind: report.Disconnected, Machine: "a", Found: "a cannot reach broker 1", Next: "check the firewalls"}
	frozen := report.Finding{Kind: report.Frozen, Machine: "a", Found: "process 1 is frozen", Next: "`ops exec`"}
	deleted := report.Finding{Kind: report.MissingTopic, Found: "topic t does not exist", Next: "restore it"}
	limit := report.Finding{Kind: report.HarmfulSetting, Found: "the limit rejects every write", Next: "raise it", Cause: true}
	deleteTopic := func(s *status.Status) { s.Topics = []status.Topic{{Name: "t", Declared: true}} }
	const wait = "wait for startup"
	for name, c := range map[string]struct {
		fault    func(*status.Status)
		findings []report.Finding
		// want is in the order of the output.
		want []string
		not  string
	}{
		"healthy":           {nil, nil, []string{"is healthy", "no problems found"}, "bad"},
		"under-replicated":  {nil, []report.Finding{lagging}, []string{lagging.Found, "run `ops logs a`", "is NOT healthy"}, wait},
		"one-way partition": {nil, []report.Finding{lagging, cut}, []string{cut.Found, lagging.Found, cut.Next, "restore the connections first"}, "ops logs"},
		"cut off":           {fenceBroker, []report.Finding{cut}, []string{cut.Found, "although no service is stopped"}, wait},
		"not registered":    {fenceBroker, []report.Finding{lagging}, []string{"although no service is stopped"}, wait},
		"frozen":            {silenceBroker, []report.Finding{frozen}, []string{frozen.Found, "resume it with `ops exec`"}, wait},
		"starting":          {silenceBroker, []report.Finding{lagging}, []string{"on a started 9 s ago; " + wait, "1 problem"}, "ops repair"},
		"stopped":           {stopBroker, []report.Finding{lagging}, []string{"run `ops repair`", "1 problem"}, wait},
		"deleted topic":     {deleteTopic, []report.Finding{deleted}, []string{"restore it", "1 problem"}, wait},
		"setting first":     {stopBroker, []report.Finding{limit}, []string{"raise it", "ops repair", "2 problems"}, wait},
		"restore first":     {stopBroker, []report.Finding{deleted}, []string{"restore it", "ops repair"}, wait},
		"incomplete check":  {nil, []report.Finding{report.Unchecked("a", "the mounts", errors.New("failed"))}, []string{"cannot check the mounts"}, "ops doctor"},
		"hidden finding":    {nil, []report.Finding{{Kind: report.OfflinePartition}}, []string{"run `ops verify`"}, "no problems"},
	} {
		t.Run(name, func(t *testing.T) {
			checks := report.Report{Checks: []report.Result{
				{Name: "partitions", Symptom: true, Outcome: report.OK, Findings: c.findings},
			}}
			if c.findings != nil {
				checks.Checks[0].Outcome = report.Failed
			}
			checks.Conclude()
			var r Report
			r.Causes(checks)
			r.Services(justStarted(c.fault), false)
			r.Remaining(checks, checks.Health())
			var out strings.Builder
			if err := Write(&out, r.Conclude(), table.Style{}); err != nil || r.Well != checks.Healthy || strings.Contains(out.String(), c.not) {
				t.Errorf("got %v and well: %t, want well: %t and no %q in\n%s", err, r.Well, checks.Healthy, c.not, &out)
			}
			rest, found := out.String(), false
			for _, want := range c.want {
				if _, rest, found = strings.Cut(rest, want); !found {
					t.Fatalf("%q is missing or out of order in\n%s", want, &out)
				}
			}
		})
	}
}

func TestRequireUpdate_ReplacesRepair(t *testing.T) {
	var r Report
	r.Services(justStarted(stopBroker), false)
	r.RequireUpdate()
	if fix := r.Conclude().Findings[0].Fix; !strings.HasPrefix(fix, "run `ops up`") {
		t.Errorf("got %q, want ops up", fix)
	}
}

func TestRemaining_ListsWarningsOfHealthyCluster(t *testing.T) {
	const warning = "the certificate expires in 2 days"
	checks := report.Report{Checks: []report.Result{{Name: "listeners", Outcome: report.OK, Warnings: []string{warning}}}}
	checks.Conclude()
	var r Report
	r.Remaining(checks, checks.Health())
	if got := r.Conclude(); !got.Well || len(got.Findings) != 1 || got.Findings[0].State != Advice || got.Findings[0].Found != warning {
		t.Errorf("got %+v, want only the warning as advice", got)
	}
}

func TestCauses_ListRebuildAfterFixesThatItNeeds(t *testing.T) {
	var r Report
	r.Causes(report.Report{Checks: []report.Result{{Findings: []report.Finding{
		{Kind: report.DamagedFile, Machine: "a", Next: "rebuild", NeedsRebuild: true}, {Kind: report.DamagedFile, Machine: "b", Next: "chown"},
	}}}})
	if len(r.Findings) != 2 || r.Findings[0].Fix != "chown" {
		t.Errorf("got %+v, want both findings, with the rebuild last", r.Findings)
	}
}

func TestDescribe_AddsMachineUnlessFindingNamesIt(t *testing.T) {
	for want, f := range map[string]report.Finding{
		"a: no reply on a socket":   {Machine: "a", Found: "no reply on a socket"},
		"controller 1 of a is late": {Machine: "a", Found: "controller 1 of a is late", NamesMachine: true},
		"no leader":                 {Machine: "a, b", Found: "no leader"},
	} {
		if got := describe(f); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
