package state

import (
	"encoding/json"
	"reflect"
	"testing"
)

// The engine records each operation before starting it, so a killed run leaves it pending.
const killedState = `{"manifest": {"time": "2026-01-01T00:00:00Z"}, "resources": [
  {"urn": "urn:pulumi:s::weir::weir:index:Kafka::kafka", "type": "weir:index:Kafka", "id": "kafka", "inputs": {"brokers": [1]},
   "outputs": {"brokers": [1], "heap": "1g", "bootstrap": ["a:9092"], "machines": {"a": {}}, "lost": [{"machine": "b"}], "before": [{"brokers": [0]}]}}],
 "pending_operations": [
  {"type": "updating", "resource": {"urn": "urn:pulumi:s::weir::weir:index:Kafka::kafka", "type": "weir:index:Kafka", "inputs": {"brokers": [1, 2]}}},
  {"type": "creating", "resource": {"urn": "urn:pulumi:s::weir::weir:index:Job::reader", "type": "weir:index:Job", "inputs": {"machine": "a", "deleteData": true}}},
  {"type": "creating", "resource": {"urn": "urn:pulumi:s::weir::weir:index:Topic::t", "type": "weir:index:Topic", "inputs": {"name": "t"}}},
  {"type": "creating", "resource": {"type": "aws:s3:Bucket"}}]}`

func TestEndPending_RecordsPartialFailures(t *testing.T) {
	var got, want Object
	if err := json.Unmarshal([]byte(killedState), &got); err != nil {
		t.Fatal(err)
	}
	EndPending(got)
	if err := json.Unmarshal([]byte(`{"manifest": {"time": "2026-01-01T00:00:00Z"}, "resources": [
  {"urn": "urn:pulumi:s::weir::weir:index:Kafka::kafka", "type": "weir:index:Kafka", "id": "kafka", "inputs": {"brokers": [1]},
   "outputs": {"brokers": [1, 2], "bootstrap": ["a:9092"], "unfinished": "the run was killed", "lost": [{"machine": "b"}],
     "before": [{"brokers": [1], "heap": "1g", "bootstrap": ["a:9092"]}, {"brokers": [0]}]}},
  {"urn": "urn:pulumi:s::weir::weir:index:Job::reader", "type": "weir:index:Job", "id": "reader", "inputs": {"machine": "a", "deleteData": true},
   "outputs": {"machine": "a", "unit": "", "unfinished": "the run was killed"}}],
  "pending_operations": [{"type": "creating", "resource": {"type": "aws:s3:Bucket"}}]}`), &want); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestEndPending_KeepsKilledCreation(t *testing.T) {
	for _, kind := range []string{"Host", "ZooKeeper", "Metrics", "Kafka", "Hdfs", "Spark", "SparkJob", "Job", "Monitoring"} {
		t.Run(kind, func(t *testing.T) {
			desired := Object{"urn": "urn:pulumi:s::weir::weir:index:" + kind + "::it", "type": "weir:index:" + kind, "inputs": Object{"cluster": "s"}}
			d := Object{"pending_operations": []any{Object{"type": "creating", "resource": desired}}}
			EndPending(d)
			resources, _ := d["resources"].([]any)
			if len(resources) != 1 || resources[0].(Object)["outputs"].(Object)["unfinished"] == nil {
				t.Errorf("got %v, want one unfinished resource", d)
			}
		})
	}
}
