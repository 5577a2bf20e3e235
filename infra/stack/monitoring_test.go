package stack_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	stackcatalog "weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/recovery"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/machine/systemd"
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
		{section: "{bind: 10.0.0.1}", problem: "must be the word address, 0.0.0.0 or ::"},
		{section: "{allow: [prometheus.example.org]}", problem: "expected an IP address or a CIDR block"},
		{section: "{allow: [10.0.9.1/24]}", problem: "use 10.0.9.1 for one host, or 10.0.9.0/24 for the network"},
		{section: "{machines: [a, a]}", problem: "duplicate machine a"},
		{section: "{machines: [a, gone]}", problem: `machine "gone" is not listed under machines`},
		{section: "{machines: [a, b], prometheus: c}", problem: `machine "c" is not listed in monitoring.machines`},
		{section: "{alertmanager: 'am:9093,other'}", problem: `invalid address "other"`},
	} {
		t.Run(c.section, func(t *testing.T) {
			config, err := parse.File(parsetest.Source("test"), []byte(monitored(c.section)))
			if c.problem != "" || err != nil {
				if c.problem == "" || !strings.Contains(fmt.Sprint(err), c.problem) {
					t.Fatalf("got the error %v, want %q", err, c.problem)
				}
				return
			}
			var services []string
			for _, m := range config.Machines {
				for _, s := range catalog.Services(stackcatalog.Inventory(config, "/project"), m.Name) {
					if s.Name == inventory.ExporterService || s.Name == inventory.PrometheusService {
						services = append(services, m.Name+" "+s.Name)
					}
				}
			}
			if slices.Sort(services); strings.Join(services, ", ") != c.services {
				t.Errorf("got the services %q, want %s", services, c.services)
			}
			warnings := fmt.Sprint(stackcatalog.Warnings(config).Err())
			if strings.Contains(warnings, "no alert is sent") != (c.warning != "") || !strings.Contains(warnings, c.warning) {
				t.Errorf("got the warnings %s, want %q", warnings, c.warning)
			}
		})
	}
}

func TestRecover_MonitoringPairWithLostMachine(t *testing.T) {
	for _, section := range []string{"{machines: [c, a], watchdog: true}", "{machines: [a, c], prometheus: none}"} {
		root, declared := projectWithJobs(t), recoverableCluster(t, monitored(section))
		before, err := parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
		if err != nil {
			t.Fatal(err)
		}
		all := installed(t, before, rendered(t, root, declared)) // in the order c, a, b
		found, problems := recovery.Recover(all[1:], []config.Machine{{Name: "new", Address: "10.0.0.3"}})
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
			before, err := parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
			if err != nil {
				t.Fatal(err)
			}
			found, problems := recovery.Recover(installed(t, before, rendered(t, root, declared)), nil)
			if len(problems) > 0 {
				t.Fatal(problems.Err())
			}
			if got, want := found.Config.Monitoring.Alerts, before.Monitoring.Alerts; !maps.Equal(got, want) {
				t.Errorf("got the alerts %v, want %v", got, want)
			}
		})
	}
}

func TestMonitoring_Bind(t *testing.T) {
	wildcard := regexp.MustCompile(`(?:0\.0\.0\.0|\[::\]):(9090|939\d|95\d\d)`)
	for _, c := range []struct {
		kafka, monitoring string
		open, warns       bool
	}{
		{"{}", "{}", false, false},
		{"{bind: 0.0.0.0}", "{}", true, true},
		{"{bind: 0.0.0.0}", "{bind: address}", false, false},
		{"{bind: 0.0.0.0}", "{bind: '::'}", true, false},
		{"{}", "{bind: 0.0.0.0}", true, false},
	} {
		t.Run(c.kafka+c.monitoring, func(t *testing.T) {
			const backup = "\n    backups: [{name: main, topics: [x], to: /mnt/backup, port: 9500}]"
			root := projectWithJobs(t)
			declared := recoverableCluster(t, strings.Replace(monitored(c.monitoring+backup), "kafka: {}", "kafka: "+c.kafka, 1))
			config, err := parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
			if err != nil {
				t.Fatal(err)
			}
			machines, open := installed(t, config, rendered(t, root, declared)), map[string]bool{}
			for _, match := range wildcard.FindAllStringSubmatch(fmt.Sprint(machines), -1) {
				open[match[1]] = true
			}
			want := map[bool]string{true: "9090 9390 9391 9393 9500"}[c.open]
			if got := strings.Join(slices.Sorted(maps.Keys(open)), " "); got != want {
				t.Errorf("got the ports %q on all interfaces, want %q", got, want)
			}
			if got := fmt.Sprint(stackcatalog.Warnings(config).Err()); strings.Contains(got, "opens the monitoring ports") != c.warns {
				t.Errorf("got the warnings %s, want one about the ports: %t", got, c.warns)
			}
			found, problems := recovery.Recover(machines, nil)
			if len(problems) > 0 || found.Config.Monitoring.Bind != config.Monitoring.Bind {
				t.Errorf("recovered %+v, %v; want bind %q", found.Config.Monitoring, problems, config.Monitoring.Bind)
			}
		})
	}
}

func TestMonitoring_Filter(t *testing.T) {
	const (
		open     = "{mode: kraft, version: 4.4.0}"
		secured  = "{mode: kraft, version: 4.4.0, tls: {}, security: {}}"
		machines = "10.0.0.2 10.0.0.1 10.0.0.3"
		allowed  = machines + " 10.0.0.1/32 10.0.9.0/24"
	)
	for _, c := range []struct{ kafka, monitoring, exporter, prometheus string }{
		{open, "{}", "", ""},
		{secured, "{}", machines, machines},
		{secured, "{alertmanager: '10.0.0.9:9093'}", machines, machines + " 10.0.0.9"},
		{secured, "{allow: [10.0.0.1, 10.0.9.0/24]}", allowed, allowed},
		{open, "{allow: [10.0.0.1, 10.0.9.0/24]}", allowed, allowed},
	} {
		t.Run(c.kafka+c.monitoring, func(t *testing.T) {
			const backup = "\n    backups: [{name: main, topics: [x], to: /mnt/backup}]"
			file := strings.Replace(monitored(c.monitoring+backup), "zookeeper: {}\n    kafka: {}", "kafka: "+c.kafka, 1)
			root, declared := projectWithJobs(t), recoverableCluster(t, file)
			config, err := parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
			if err != nil {
				t.Fatal(err)
			}
			remains := installed(t, config, rendered(t, root, declared))
			got := map[string]string{}
			for path, text := range remains[len(remains)-1].Texts { // the first machine
				if unit, _ := systemd.Read(text); len(unit.Peers) > 0 {
					got[filepath.Base(path)] = strings.Join(unit.Peers, " ")
				}
			}
			want := map[string]string{}
			if c.exporter != "" {
				want["weir-job-exporter.service"] = c.exporter
				want["weir-prometheus.service"] = c.prometheus
				want["weir-node-exporter.service"] = c.prometheus
			}
			if !maps.Equal(got, want) {
				t.Errorf("got the filters %v, want %v", got, want)
			}
			found, problems := recovery.Recover(remains, nil)
			if len(problems) > 0 || !slices.Equal(found.Config.Monitoring.Allow, config.Monitoring.Allow) {
				t.Errorf("recovered %+v, %v; want %v", found.Config.Monitoring, problems, config.Monitoring.Allow)
			}
		})
	}
}

func TestMonitoring_ExternalPrometheusRequiresAllow(t *testing.T) {
	const secured = "kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}"
	for _, c := range []struct {
		kafka, monitoring string
		refused, filtered bool
	}{
		{secured, "{prometheus: none}", true, false},
		{secured, "{prometheus: none, allow: [10.0.9.5]}", false, true},
		{secured, "{}", false, true},
		{"kafka: {mode: kraft}", "{prometheus: none}", false, false},
	} {
		file := strings.Replace(monitored(c.monitoring), "zookeeper: {}\n    kafka: {}", c.kafka, 1)
		config, err := parse.File(parsetest.Source("test"), []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		refused := strings.Contains(fmt.Sprint(stackcatalog.Unsafe(config).Err()), "monitoring.allow")
		filtered := len(stackcatalog.Monitoring().Spec(config).ExporterPeers()) > 0
		if refused != c.refused || filtered != c.filtered {
			t.Errorf("%+v: got refused %t and filtered %t", c, refused, filtered)
		}
	}
}

func TestSubjects_RequirementsOfMonitoring(t *testing.T) {
	for kafka, credentials := range map[string]bool{"{mode: kraft}": false, "{mode: kraft, version: 4.4.0, tls: {}, security: {}}": true} {
		config, err := parse.File(parsetest.Source("test"), []byte(strings.Replace(monitored("{}"), "zookeeper: {}\n    kafka: {}", "kafka: "+kafka, 1)))
		if err != nil {
			t.Fatal(err)
		}
		subjects, err := stackcatalog.Subjects(config, "/project")
		if err != nil {
			t.Fatal(err)
		}
		var scrapes, directives []string
		for _, s := range subjects[0].States {
			scrapes, directives = append(scrapes, s.Requires.Scrapes...), append(directives, s.Requires.Directives...)
		}
		if !slices.Contains(scrapes, "10.0.0.3:9390") || !slices.Contains(scrapes, "10.0.0.3:9391") || slices.Contains(directives, "LoadCredential") != credentials {
			t.Errorf("%s: got the targets %v and the directives %v", kafka, scrapes, directives)
		}
	}
}
