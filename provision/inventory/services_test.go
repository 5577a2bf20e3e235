package inventory

import (
	"reflect"
	"testing"
)

func TestServices(t *testing.T) {
	c := Cluster{
		ZooKeeper: &ZooKeeper{Members: map[string]int{"a": 1}, ClientPort: 2181, Unit: "zk", DataDir: "/zk"},
		Kafka: &Kafka{
			Brokers: map[string]int32{"a": 0}, Port: 9092, Unit: "kafka", DataDir: "/k1", MoreDataDirs: []string{"/k2"},
			Controllers: &Controllers{Members: map[string]int32{"b": 3001}, Port: 9093, Unit: "controller", DataDir: "/c"},
		},
		HDFS: &HDFS{DataDirs: []string{"/h"}, Servers: []Server{
			{Name: "namenode", Machine: "c", Unit: "nn", Port: 8020}, {Name: "datanode", Machine: "c", Unit: "dn", Port: 9866},
		}},
		Watchers: []Server{{Name: "exporter", Machine: "d", Unit: "exporter", Port: 9393}, {Name: "machine-metrics", Machine: "d", Unit: "metrics", Port: 9390}},
		Jobs:     []Job{{Name: "producer", Machine: "a", Unit: "job"}},
	}
	for machine, want := range map[string][]Service{
		"a": {
			{Name: "zookeeper", Unit: "zk", Port: 2181, DataDirs: []string{"/zk"}},
			{Name: "kafka", Unit: "kafka", Port: 9092, DataDirs: []string{"/k1", "/k2"}},
			{Name: "producer", Unit: "job", Job: true},
		},
		"b": {{Name: "controller", Unit: "controller", Port: 9093, DataDirs: []string{"/c"}}},
		"c": {{Name: "namenode", Unit: "nn", Port: 8020, DataDirs: []string{"/h"}}, {Name: "datanode", Unit: "dn", Port: 9866}},
		"d": {{Name: "exporter", Unit: "exporter", Port: 9393}, {Name: "machine-metrics", Unit: "metrics", Port: 9390, Optional: true}},
		"e": nil,
	} {
		if got := c.Services(machine); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", machine, got, want)
		}
	}
}
