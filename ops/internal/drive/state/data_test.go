package state

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestMachinesLosingData(t *testing.T) {
	const kafka = `{"type": "weir:index:Kafka", "inputs": {"deleteData": true, "brokers": [
		{"machine": "b", "connection": {"address": "10.0.0.2"}},
		{"machine": "a", "connection": {"address": "10.0.0.1"}},
		{"machine": "c", "connection": {"container": true}}]}}`
	for _, c := range []struct {
		name, resources string
		want            []string
	}{
		{"deleteData not applied", `{"type": "weir:index:Kafka", "inputs": {"brokers": [{"machine": "a"}]}}`, nil},
		{"excludes containers", kafka, []string{"a", "b"}},
		{"HDFS", `{"type": "weir:index:Hdfs", "inputs": {"deleteData": true, "nameNode": {"machine": "a"}, "dataNodes": [{"machine": "a"}, {"machine": "b"}]}}`, []string{"a", "b"}},
		{"job", `{"type": "weir:index:Job", "inputs": {"deleteData": true, "machine": "d"}}`, []string{"d"}},
		{"monitoring", `{"type": "weir:index:Monitoring", "inputs": {"deleteData": true, "home": "a", "nodes": [{"machine": "a"}, {"machine": "b"}]}}`, []string{"a", "b"}},
		{"unknown type requires confirmation", `{"type": "weir:index:Later", "inputs": {"deleteData": true}}`, []string{"weir:index:Later (unreadable state)"}},
		{"ignores topics", `{"type": "weir:index:Topic", "inputs": {"deleteData": true, "brokers": [{"machine": "a"}]}}`, nil},
		{"unreadable inputs require confirmation", `{"type": "weir:index:Kafka", "inputs": {"deleteData": true, "brokers": "?"}}`,
			[]string{"weir:index:Kafka (unreadable state)"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			state := `{"checkpoint": {"latest": {"resources": [{"type": "pulumi:pulumi:Stack"}, ` + c.resources + `]}}}`
			s, err := Parse([]byte(state))
			if err != nil {
				t.Fatal(err)
			}
			if got := s.MachinesLosingData(); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q; the state is %s", got, c.want, state)
			}
		})
	}
}

func TestRemains_ListsDataAndUsers(t *testing.T) {
	const kafka = `{"type": "weir:index:Kafka", "inputs": {DELETE "dataDir": "/srv/kafka",
		"machines": {"a": {"users": ["weir-kafka"]}, "c": {"users": ["weir-kafka"]}},
		"brokers": [{"machine": "a", "connection": {}}, {"machine": "c", "connection": {"container": true}}],
		"controllers": [{"machine": "d", "connection": {}}]}}`
	const rest = `{"type": "weir:index:ZooKeeper", "inputs": {"members": [{"machine": "b"}], "machines": {"b": {"users": ["fams"]}}}},
		{"type": "weir:index:Job", "inputs": {"name": "producer", "machine": "b", "machines": {"b": {"users": ["weir-job"]}}}},
		{"type": "weir:index:Machine", "inputs": {"machine": "f"}},
		{"type": "weir:index:Hdfs", "inputs": {"nameNode": {"machine": "b"}, "dataNodes": [{"machine": "b"}, {"machine": "e"}]}}, `
	for _, c := range []struct {
		name, applied string
		a, d          []string
	}{
		{"data is kept", "", []string{"/srv/kafka", "user weir-kafka"}, []string{"/var/lib/weir/kafka-controller"}},
		{"data is deleted", `"deleteData": true,`, []string{"user weir-kafka"}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse([]byte(`{"checkpoint": {"latest": {"resources": [` + rest + strings.Replace(kafka, "DELETE", c.applied, 1) + `]}}}`))
			if err != nil {
				t.Fatal(err)
			}
			want := map[string][]string{"a": c.a, "b": {"/var/lib/weir/hdfs", "/var/lib/weir/jobs/producer", "/var/lib/weir/zookeeper", "user fams", "user weir-job"},
				"e": {"/var/lib/weir/hdfs"}}
			if c.d != nil {
				want["d"] = c.d
			}
			if got := s.Leftovers(true); !reflect.DeepEqual(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
