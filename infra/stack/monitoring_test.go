package stack_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
)

// monitored returns a stack file with the machines b, a and c, and the given monitoring section.
func monitored(section string) string {
	return strings.Replace(threeMachines, "    topics:", "    monitoring: "+section+"\n    topics:", 1)
}

func TestMonitoring_Machines(t *testing.T) {
	for _, c := range []struct{ section, services, warning, problem string }{
		{section: "{}", services: "b exporter, b prometheus"},
		{section: "{prometheus: c}", services: "c exporter, c prometheus"},
		{section: "{machines: [c]}", services: "c exporter, c prometheus"},
		{section: "{machines: [c, a]}", services: "a exporter, a prometheus, c exporter, c prometheus"},
		{section: "{machines: [c, a], prometheus: c}", services: "a exporter, a prometheus, c exporter, c prometheus"},
		{section: "{machines: [c, a], prometheus: none}", services: "a exporter, c exporter"},
		{section: "{alertmanager: 'am:9093'}", services: "b exporter, b prometheus", warning: "add machines: [b, a]"},
		{section: "{alertmanager: 'am:9093', machines: [b]}", services: "b exporter, b prometheus"},
		{section: "{machines: [a, b, c]}", problem: "must list one or two machines, got 3"},
		{section: "{machines: [a, a]}", problem: "duplicate machine a"},
		{section: "{machines: [a, gone]}", problem: `machine "gone" is not listed under machines`},
		{section: "{machines: [a, b], prometheus: c}", problem: `machine "c" is not listed in monitoring.machines`},
		{section: "{alertmanager: 'am:9093,other'}", problem: `invalid address "other"`},
	} {
		t.Run(c.section, func(t *testing.T) {
			config, err := stack.ParseFile(source("test"), []byte(monitored(c.section)))
			if c.problem != "" || err != nil {
				if c.problem == "" || !strings.Contains(fmt.Sprint(err), c.problem) {
					t.Fatalf("got the error %v, want %q", err, c.problem)
				}
				return
			}
			var services []string
			for _, m := range config.Machines {
				for _, s := range catalog.Services(config.Inventory("/project"), m.Name) {
					if s.Name == inventory.ExporterService || s.Name == inventory.PrometheusService {
						services = append(services, m.Name+" "+s.Name)
					}
				}
			}
			if slices.Sort(services); strings.Join(services, ", ") != c.services {
				t.Errorf("got the services %q, want %s", services, c.services)
			}
			warnings := fmt.Sprint(config.Warnings().Err())
			if strings.Contains(warnings, "no alert is sent") != (c.warning != "") || !strings.Contains(warnings, c.warning) {
				t.Errorf("got the warnings %s, want %q", warnings, c.warning)
			}
		})
	}
}

func TestRecover_MonitoringPairWithLostMachine(t *testing.T) {
	for _, section := range []string{"{machines: [c, a], watchdog: true}", "{machines: [a, c], prometheus: none}"} {
		root, declared := projectWithJobs(t), recoverableCluster(t, monitored(section))
		before, err := stack.Parse(stack.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
		if err != nil {
			t.Fatal(err)
		}
		all := installed(t, before, rendered(t, root, declared)) // in the order c, a, b
		found, problems := stack.Recover(all[1:], []stack.Machine{{Name: "new", Address: "10.0.0.3"}})
		if len(problems) > 0 {
			t.Fatal(problems.Err())
		}
		got, want := *found.Config.Monitoring, *before.Monitoring
		want.Machines[slices.Index(want.Machines, "c")] = "new"
		if fmt.Sprint(got) != fmt.Sprint(want) || len(found.Config.Jobs) != len(before.Jobs) {
			t.Errorf("%s: got %+v and the jobs %+v, want %+v and only the declared jobs", section, got, found.Config.Jobs, want)
		}
	}
}

func TestRecover_DisabledAlertsOfComponents(t *testing.T) {
	const (
		kraft = "kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}\n    "
		users = "users: {shop: {authentication: mtls}}"
	)
	for _, c := range []struct{ sections, alerts string }{
		{"hdfs: {}", "{HdfsBlocksMissing: off, HdfsBlocksUnderReplicated: off}"},
		{"spark: {}", "{SparkWorkerMissing: off}"},
		{"spark: {master: c}", "{}"}, // no exporter reaches that master, so its alert is not installed
		{"connect: {}", "{ConnectWorkerDown: off, MirrorStalled: 20m0s}"},
		{users, "{ClientCertificateExpires: off}"},
	} {
		t.Run(c.sections, func(t *testing.T) {
			file := strings.Replace(monitored("{alerts: "+c.alerts+"}"), "zookeeper: {}\n    kafka: {}", kraft+c.sections, 1)
			root, declared := projectWithJobs(t), recoverableCluster(t, file)
			before, err := stack.Parse(stack.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
			if err != nil {
				t.Fatal(err)
			}
			found, problems := stack.Recover(installed(t, before, rendered(t, root, declared)), nil)
			if len(problems) > 0 {
				t.Fatal(problems.Err())
			}
			if got, want := found.Config.Monitoring.Alerts, before.Monitoring.Alerts; !maps.Equal(got, want) {
				t.Errorf("got the alerts %v, want %v", got, want)
			}
		})
	}
}
