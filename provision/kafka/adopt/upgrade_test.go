package adopt

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine/process"
	"weir/provision/zookeeper"
)

// running returns the article's cluster with the given Kafka and ZooKeeper versions. protocol is appended to
// each broker's configuration.
func running(version, ensemble, protocol string) []Machine {
	machines := article()
	each(machines, kafka.Main, func(j *process.Java) {
		j.Jars, j.Config = []string{"/k/libs/kafka_2.13-" + version + ".jar"}, j.Config+protocol
	})
	each(machines, zookeeper.Main, func(j *process.Java) { j.Jars = []string{"/k/libs/zookeeper-" + ensemble + ".jar"} })
	return machines
}

func TestEvaluate_OlderClusterIsTakenOverWithPinnedProtocol(t *testing.T) {
	for _, c := range []struct{ name, version, ensemble, line, protocol string }{
		{"oldest supported version", "2.8.2", "3.5.9", "", "2.8"},
		{"version between supported ranges", "3.10.1", "3.8.4", "", ""},
		{"protocol already pinned", "3.6.1", "3.8.3", "inter.broker.protocol.version=3.4\n", "3.4"},
	} {
		f, problems := Evaluate(running(c.version, c.ensemble, c.line))
		if c.protocol == "" {
			if len(problems) == 0 {
				t.Errorf("%s: Kafka %s is newer than ours, and was accepted", c.name, c.version)
			}
			continue
		}
		if len(problems) > 0 {
			t.Errorf("%s: %v", c.name, problems.Err())
			continue
		}
		if f.Kafka.Version != kafka.DefaultVersion || f.Runs() != c.version || f.Kafka.Config[protocolKey] != c.protocol {
			t.Errorf("%s: got Kafka %s for %s with the protocol of %s, want %s for %s with %s",
				c.name, f.Kafka.Version, f.Runs(), f.Kafka.Config[protocolKey], kafka.DefaultVersion, c.version, c.protocol)
		}
		if differences := strings.Join(f.BehaviorChanges, "\n"); !strings.Contains(differences, "Kafka is upgraded from "+c.version+" to ") || !strings.Contains(differences, "ZooKeeper is upgraded from "+c.ensemble+" to ") {
			t.Errorf("%s: people are not told what is upgraded:\n%s", c.name, differences)
		}
	}
}

func TestEvaluate_KeepsPatchReleaseWithItsEnsemble(t *testing.T) {
	for ensemble, want := range map[string]string{"3.8.4": "3.9.0", "3.6.4": kafka.DefaultVersion} {
		f, problems := Evaluate(running("3.9.0", ensemble, ""))
		if len(problems) > 0 || f.Kafka.Version != want || f.Runs() != "3.9.0" {
			t.Errorf("ZooKeeper %s: got Kafka %s for %s, %v; want %s", ensemble, f.Kafka.Version, f.Runs(), problems, want)
		}
	}
}

func TestSuccessor_KeepsTheSeriesOfConfluentPackages(t *testing.T) {
	for series, want := range map[string]string{"3.9": "3.9.2", "4.1": "4.1.2", "4.9": ""} {
		if got := successor(series, kafka.KRaft); got != want {
			t.Errorf("Kafka %s: got %q, want %q", series, got, want)
		}
	}
}

func TestEvaluate_RejectsIncompatibleZooKeeperVersion(t *testing.T) {
	for _, ensemble := range []string{"3.4.14", "3.9.1"} {
		if _, problems := Evaluate(running("2.8.2", ensemble, "")); len(problems) != 3 || !strings.Contains(problems[0].Message, "ZooKeeper "+ensemble) {
			t.Errorf("ZooKeeper %s: got %v, want it refused on each machine", ensemble, problems)
		}
	}
}
