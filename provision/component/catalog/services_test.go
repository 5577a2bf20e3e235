package catalog

import (
	"reflect"
	"testing"

	"weir/provision/inventory"
)

func TestServices(t *testing.T) {
	c := inventory.Cluster{
		ZooKeeper: &inventory.ZooKeeper{Members: map[string]int{"a": 1}, ClientPort: 2181, Unit: "zk", DataDir: "/zk"},
		Kafka: &inventory.Kafka{
			Brokers: map[string]int32{"a": 0}, Port: 9092, Unit: "kafka", DataDir: "/k1", MoreDataDirs: []string{"/k2"},
			Controllers: &inventory.Controllers{Members: map[string]int32{"b": 3001}, Port: 9093, Unit: "controller", DataDir: "/c"},
		},
		HDFS: &inventory.HDFS{DataDirs: []string{"/h"}, Servers: []inventory.Server{
			{Name: "namenode", Machine: "c", Unit: "nn", Port: 8020}, {Name: "datanode", Machine: "c", Unit: "dn", Port: 9866},
		}},
		Spark:      &inventory.Spark{Master: "f", Workers: []string{"f"}, Port: 7077, WorkerPort: 7078, MasterUnit: "master", WorkerUnit: "worker"},
		Monitoring: &inventory.Monitoring{Machine: "f", Exporter: "exporter"},
		Watchers:   []inventory.Server{{Name: "exporter", Machine: "d", Unit: "exporter", Port: 9393}, {Name: "machine-metrics", Machine: "d", Unit: "metrics", Port: 9390}},
		Jobs:       []inventory.Job{{Name: "producer", Machine: "a", Unit: "job"}},
	}
	for machine, want := range map[string][]inventory.Service{
		"a": {
			{Name: "zookeeper", Unit: "zk", Port: 2181, DataDirs: []string{"/zk"}},
			{Name: "kafka", Unit: "kafka", Port: 9092, DataDirs: []string{"/k1", "/k2"}},
			{Name: "producer", Unit: "job", Job: true},
		},
		"b": {{Name: "controller", Unit: "controller", Port: 9093, DataDirs: []string{"/c"}}},
		"c": {{Name: "namenode", Unit: "nn", Port: 8020, DataDirs: []string{"/h"}}, {Name: "datanode", Unit: "dn", Port: 9866}},
		"d": {{Name: "exporter", Unit: "exporter", Port: 9393}, {Name: "machine-metrics", Unit: "metrics", Port: 9390, Optional: true}},
		"e": nil,
		"f": {{Name: "spark-master", Unit: "master", Port: 7077}, {Name: "spark-worker", Unit: "worker", Port: 7078}, {Name: "exporter", Unit: "exporter"}},
	} {
		if got := Services(c, machine); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", machine, got, want)
		}
	}
}
