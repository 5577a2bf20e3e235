package draft

import (
	"reflect"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
)

func TestAdopted_OverridesAndVotersRoundTrip(t *testing.T) {
	k := kafka.Spec{
		Version: kafka.Newest, Mode: kafka.KRaft, Brokers: []kafka.Broker{{Machine: "a", ID: 1}, {Machine: "no", ID: 2}, {Machine: "c", ID: 3}}, Voters: []string{"no"}, OpenFiles: 524_288,
		Overrides: []kafka.Override{
			{Machines: []string{"a", "no"}, Heap: "2g", JVMOptions: "-XX:+UseZGC -Dx=y", DataDirs: []string{"/disk1/kafka"}, Config: map[string]string{"num.io.threads": "16"}},
			{Machines: []string{"c"}, Heap: "1g"},
		},
	}.WithDefaults()
	sections, err := Adopted{Found: adopt.Found{Kafka: k}}.Sections()
	if err != nil {
		t.Fatal(err)
	}
	c, err := parse.File(config.Source{Stack: "test"}, []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: "no", address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
`+sections))
	if err != nil {
		t.Fatalf("%v\n%s", err, sections)
	}
	if got := c.KafkaSpec(); !reflect.DeepEqual(got.Overrides, k.Overrides) || !reflect.DeepEqual(got.Voters, k.Voters) || got.OpenFiles != k.OpenFiles {
		t.Errorf("got %+v, the voters %q and %d open files from\n%s", got.Overrides, got.Voters, got.OpenFiles, sections)
	}
}
