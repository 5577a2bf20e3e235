package kafka_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/testenv/golden"
)

// overridden returns a cluster in which m1 and m2 form a group, and m1 also has its own settings. m1 runs a
// dedicated controller as well.
func overridden() kafka.Spec {
	s := kafkatest.Dedicated()
	s.Config = map[string]string{"num.io.threads": "6", "queued.max.requests": "400"}
	s.Overrides = []kafka.Override{
		{Machines: []string{"m1", "m2"}, Heap: "1g", DataDirs: []string{"/disk1/kafka", "/disk2/kafka"}, Config: map[string]string{"num.io.threads": "16"}},
		{Machines: []string{"m1"}, Heap: "2g", JVMOptions: "-XX:+UseZGC", Config: map[string]string{"num.replica.fetchers": "4"}},
	}
	return s
}

func TestOverrides_Rendered(t *testing.T) {
	states := mustStates(t, overridden())
	for _, name := range []string{"server.properties", kafka.Unit, "kafka-overridden.properties"} {
		golden.Compare(t, "overrides/"+name, kafkatest.File(t, states["m1"], name).Content)
	}
	if r := states["m2"].Requires; r.Heap != 1<<30 || !slices.Equal(r.Logs, []string{"/disk1/kafka", "/disk2/kafka"}) {
		t.Errorf("m2 requires a heap of %d and the log directories %q, want those of its group", r.Heap, r.Logs)
	}
	dynamic := kafka.Dynamic(overridden())
	if got := fmt.Sprint(dynamic[0]["num.io.threads"], " ", dynamic[1]["num.io.threads"], " ", dynamic[7]["num.io.threads"]); got != "16 16 6" {
		t.Errorf("the dynamic values of num.io.threads are %s, want 16 16 6", got)
	}
}

func TestOverrides_LeaveOtherNodesUnchanged(t *testing.T) {
	plain := overridden()
	plain.Overrides = nil
	before, after := mustStates(t, plain), mustStates(t, overridden())
	for _, machine := range []string{"m3", "m4", "m5"} {
		if !reflect.DeepEqual(before[machine], after[machine]) {
			t.Errorf("the state of %s changed, although no override lists it", machine)
		}
	}
	for _, name := range []string{"controller.properties", kafka.ControllerUnit} {
		if was, is := kafkatest.File(t, before["m1"], name).Content, kafkatest.File(t, after["m1"], name).Content; was != is {
			t.Errorf("%s of the controller on m1 changed to\n%s", name, is)
		}
	}
}

func TestOverrides_ReadBack(t *testing.T) {
	s := overridden()
	read := readBack(t, s.Version, mustStates(t, s)["m1"])
	want := []kafka.Override{{
		Heap: "2g", JVMOptions: "-XX:+UseZGC", DataDirs: []string{"/disk1/kafka", "/disk2/kafka"}, Config: map[string]string{"num.io.threads": "16", "num.replica.fetchers": "4"},
	}}
	if !reflect.DeepEqual(read.Overrides, want) {
		t.Errorf("got the overrides %+v, want %+v", read.Overrides, want)
	}
	if read.Heap != s.Heap || read.JVMOptions != "" || !slices.Equal(read.Layout.DataDirs(), []string{"/var/lib/weir/kafka"}) || !reflect.DeepEqual(read.Config, s.Config) {
		t.Errorf("got the cluster-wide values %+v, want those of %+v", read.Service, s.Service)
	}
}

func TestOverrides_KeyStorePerBroker(t *testing.T) {
	s := kafkatest.Combined("4.4.0")
	s.Listen([]kafka.Listener{{Name: "BROKER", Protocol: kafka.SSL, Port: 9091}, {Name: kafka.ControllerListener, Protocol: kafka.SSL, Port: 9093}})
	s.Config = map[string]string{"ssl.keystore.location": "/etc/ssl/shared.p12"}
	s.Overrides = []kafka.Override{{Machines: []string{"m1"}, Config: map[string]string{"ssl.keystore.location": "/etc/ssl/m1.p12"}}}
	states := mustStates(t, s)
	for machine, store := range map[string]string{"m1": "/etc/ssl/m1.p12", "m2": "/etc/ssl/shared.p12"} {
		for _, name := range []string{"server.properties", kafka.LoginFile, kafka.ControllerLoginFile, "certificates.sh"} {
			if text := kafkatest.File(t, states[machine], name).Content; !strings.Contains(text, store) {
				t.Errorf("%s on %s does not name %s:\n%s", name, machine, store, text)
			}
		}
	}
}

func TestOverrides_Invalid(t *testing.T) {
	setting := func(key, value string) kafka.Override { return kafka.Override{Config: map[string]string{key: value}} }
	for _, c := range []struct {
		override kafka.Override
		want     string
	}{
		{kafka.Override{Machines: []string{}}, "overrides[0].machines: is required"},
		{kafka.Override{Machines: []string{"m1", "m4"}}, "overrides[0].machines[1]: machine m4 runs no broker"},
		{kafka.Override{Heap: "38m"}, "overrides[0].heap: 38m is too small"},
		{kafka.Override{JVMOptions: "rm"}, "overrides[0].jvmOptions: "},
		{kafka.Override{DataDirs: []string{"/a/kafka", "/a/kafka/b"}}, "overrides[0].dataDirs[1]: /a/kafka/b overlaps with /a/kafka"},
		{kafka.Override{DataDirs: []string{"/var/lib/weir/kafka-controller"}}, "overrides[0].dataDirs: /var/lib/weir/kafka-controller is the metadata directory"},
		{setting("min.insync.replicas", "1"), `overrides[0].config["min.insync.replicas"]: must be the same on all nodes, because`},
		{setting("listener.name.x.sasl.enabled.mechanisms", "PLAIN"), "must be the same on all nodes"},
		{setting("broker.rack", "a"), "set rack on each machine"},
		{setting("plugin.password", "a"), "is a secret"},
		{setting("log.dirs", "/a"), "is managed by weir"},
		{setting("num.io.threads", "many"), `overrides[0].config["num.io.threads"]: "many" is not a valid value`},
	} {
		s := kafkatest.Dedicated()
		if c.override.Machines == nil {
			c.override.Machines = []string{"m1", "m2"}
		}
		s.Overrides = []kafka.Override{c.override}
		if problems := kafka.Validate(s); len(problems) != 1 || !strings.Contains(problems[0].String(), c.want) {
			t.Errorf("%+v: got %v, want only %q", c.override, problems.Err(), c.want)
		}
	}
}

func TestOverrides_PlacementListsEachBrokersDirectories(t *testing.T) {
	const inputs = `{"brokers": [{"machine": "a"}, {"machine": "b"}], "overrides": [{"machines": ["b"], "dataDirs": ["/disk1/kafka"]}]}`
	all, err := kafka.Descriptor().Resources[0].Placement(json.RawMessage(inputs))
	if err != nil || len(all) != 2 || !slices.Equal(all[0].DataDirs, []string{"/var/lib/weir/kafka"}) || !slices.Equal(all[1].DataDirs, []string{"/disk1/kafka"}) {
		t.Errorf("got %+v, %v, want the default directory on a and the override on b", all, err)
	}
}
