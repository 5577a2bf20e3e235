package adopt

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
)

func mustEvaluate(t *testing.T, machines []Machine) Found {
	t.Helper()
	f, problems := Evaluate(machines)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestEvaluate_BrokersThatDiffer(t *testing.T) {
	add := func(m []Machine, n int, line string) {
		replaceInConfig(m, n, kafka.Main, "broker.id", line+"\nbroker.id")
	}
	on := func(machines ...string) []string { return machines }
	for _, c := range []struct {
		name   string
		change func(m []Machine)
		want   []kafka.Override
	}{
		{"heap", func(m []Machine) { m[0].Servers[1].Options = []string{"-Xmx512m"} }, []kafka.Override{{Machines: on("db-1"), Heap: "512m"}}},
		{"heap that one broker does not set", func(m []Machine) { m[0].Servers[1].Options = nil }, []kafka.Override{{Machines: on("db-2", "db-3"), Heap: "1g"}}},
		{"JVM options", func(m []Machine) { m[2].Servers[1].Options = append(m[2].Servers[1].Options, "-XX:+AlwaysPreTouch") },
			[]kafka.Override{{Machines: on("db-3"), JVMOptions: "-XX:+AlwaysPreTouch"}}},
		{"data directories", func(m []Machine) {
			replaceInConfig(m, 1, kafka.Main, logs, "/disk1/kafka,/disk2/kafka")
			m[0].Data["/disk1/kafka"], m[0].Data["/disk2/kafka"] = m[0].Data[logs], m[0].Data[logs]
		}, []kafka.Override{{Machines: on("db-1"), DataDirs: []string{"/disk1/kafka", "/disk2/kafka"}}}},
		{"setting", func(m []Machine) { add(m, 2, "num.io.threads=16") }, []kafka.Override{{Machines: on("db-2"), Config: map[string]string{"num.io.threads": "16"}}}},
		{"setting that weir writes", func(m []Machine) { add(m, 2, "num.recovery.threads.per.data.dir=2") },
			[]kafka.Override{{Machines: on("db-1", "db-3"), Config: map[string]string{"num.recovery.threads.per.data.dir": "1"}}}},
		{"setting that all have", func(m []Machine) {
			add(m, 1, "num.io.threads=4")
			add(m, 2, "num.io.threads=16")
			add(m, 3, "num.io.threads=16")
		}, []kafka.Override{{Machines: on("db-1"), Config: map[string]string{"num.io.threads": "4"}}}},
		{"explicit default", func(m []Machine) { add(m, 2, "num.io.threads=8") }, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			machines := article()
			c.change(machines)
			f := mustEvaluate(t, machines)
			if !reflect.DeepEqual(f.Kafka.Overrides, c.want) {
				t.Errorf("got %+v, want %+v", f.Kafka.Overrides, c.want)
			}
			if problems := f.MergeDynamic(nil); len(problems) > 0 || !reflect.DeepEqual(f.Kafka.Overrides, c.want) {
				t.Errorf("after merging no dynamic settings: got %+v, %v, want %+v", f.Kafka.Overrides, problems, c.want)
			}
		})
	}
}

func TestEvaluate_KeyStorePerBroker(t *testing.T) {
	m := withPasswords()
	replaceInConfig(m, 1, kafka.Main, "kafka_broker.keystore.jks", "db-1.jks")
	k := mustEvaluate(t, m).Kafka
	want := []kafka.Override{{Machines: []string{"db-1"}, Config: map[string]string{"ssl.keystore.location": "/var/ssl/private/db-1.jks"}}}
	if !reflect.DeepEqual(k.Overrides, want) || !strings.Contains(k.ControllerConfig["ssl.keystore.location"], "kafka_controller") {
		t.Errorf("got %+v and the controller settings %v, want %+v and the controllers' own key store", k.Overrides, k.ControllerConfig, want)
	}
}

func TestEvaluate_OnlySomeBrokersAreControllers(t *testing.T) {
	m := withoutEnsemble("4.4.0", "controller.quorum.voters=2@192.168.1.2:9093\n")
	if f := mustEvaluate(t, withoutEnsemble("4.4.0", fixedList)); f.Kafka.Voters != nil {
		t.Errorf("got the voters %q, want none declared if they are the default", f.Kafka.Voters)
	}
	for _, n := range []int{1, 3} {
		replaceInConfig(m, n, kafka.Main, "broker,controller", "broker")
		replaceInConfig(m, n, kafka.Main, ",CONTROLLER://:9093", "")
		replaceInConfig(m, n, kafka.Main, ",CONTROLLER://"+m[n-1].Address+":9093", "")
	}
	if k := mustEvaluate(t, m).Kafka; !slices.Equal(k.Voters, []string{"db-2"}) || len(k.Brokers) != 3 || k.HasDedicated() {
		t.Errorf("got the voters %q of the brokers %+v, want only db-2", k.Voters, k.Brokers)
	}
}
