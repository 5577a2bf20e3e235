package parse_test

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

func TestWithout_ExcludesMachine(t *testing.T) {
	file := func(more string) []byte {
		return []byte(`config:
  weir:cluster:
    name: shop
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {user: root, agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft` + more + `}
`)
	}
	src := config.Source{Stack: "shop"}
	for _, c := range []struct {
		name, more, without, want string
	}{
		{"last machine", "", "c", ""},
		{"earlier machine with implicit ids", "", "a", "the id of broker 1 on b would change to 0"},
		{"earlier machine with explicit ids", ", brokers: {a: 0, b: 1, c: 2}", "a", ""},
		{"unknown machine", "", "d", "cannot exclude machine d: it is not listed under machines"},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := file(c.more)
			whole, err := parse.File(src, text)
			if err != nil {
				t.Fatal(err)
			}
			rest, err := parse.Without(whole, src, text, []string{c.without})
			if c.want != "" {
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Fatalf("got %v, want an error that says %q", err, c.want)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if _, there := rest.Kafka.Brokers[c.without]; there || len(rest.Machines) != 2 || len(rest.Kafka.Brokers) != 2 {
				t.Errorf("machines %v and brokers %v are left, want all but %s", rest.Machines, rest.Kafka.Brokers, c.without)
			}
		})
	}
}

func TestWithout_DoesNotRelocateServers(t *testing.T) {
	const machines = `config:
  weir:cluster:
    name: shop
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
      - {name: k, address: 10.0.0.4}
      - {name: l, address: 10.0.0.5}
    ssh: {user: root, agent: true, insecureIgnoreHostKey: true}
`
	const all = "    kafka: {mode: kraft, version: 4.4.0, brokers: {a: 1, b: 2, c: 3}}\n"
	for _, c := range []struct{ name, more, without, want string }{
		{"controllers", "    kafka: {mode: kraft, version: 4.4.0, brokers: {a: 1, b: 2, c: 3}, controllers: {k: 3001, l: 3002}}\n", "k,l", "kafka.controllers"},
		{"brokers", "    kafka: {mode: kraft, version: 4.4.0, brokers: {k: 1, l: 2}}\n", "k,l", "kafka.brokers"},
		{"members", "    zookeeper: {members: {k: 1}}\n    kafka: {brokers: {a: 1, b: 2, c: 3}}\n", "k", "zookeeper.members"},
		{"member ids", "    zookeeper: {}\n    kafka: {brokers: {a: 1, b: 2, c: 3}}\n", "a", "the id of member 2 on b would change to 1"},
		{"DataNodes and workers", all + "    hdfs: {nameNode: a, dataNodes: [k, l]}\n    spark: {workers: [k, l]}\n", "k,l", "hdfs.dataNodes, spark.workers"},
		{"NameNode on the first machine", all + "    hdfs: {}\n", "a", "hdfs.nameNode"},
		{"Prometheus on the first machine", all + "    monitoring: {}\n", "a", "monitoring.prometheus"},
		{"both monitoring machines", all + "    monitoring: {machines: [k, l]}\n", "k,l", "monitoring.machines"},
		{"one monitoring machine remains", all + "    monitoring: {machines: [k, l]}\n", "l", ""},
		{"one DataNode and one worker remain", all + "    hdfs: {dataNodes: [k, l]}\n    spark: {workers: [k, l]}\n", "l", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			src, text := config.Source{Stack: "shop"}, []byte(machines+c.more)
			whole, err := parse.File(src, text)
			if err != nil {
				t.Fatal(err)
			}
			_, err = parse.Without(whole, src, text, strings.Split(c.without, ","))
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("without %s: got %v, want an error about %q", c.without, err, c.want)
			}
		})
	}
}
