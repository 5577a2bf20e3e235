package provider

import (
	"reflect"
	"testing"

	"weir/provision/fleet"
	"weir/provision/hdfs"
	"weir/provision/kafka/rolling"
	"weir/provision/spark"
	"weir/provision/zookeeper"
)

// A guard that leaves out a question of its component goes on unasked.
func TestGuard_IncludesAllComponentChecks(t *testing.T) {
	for _, component := range []interface{ Guard() fleet.Guard }{
		zookeeper.Ensemble{}, rolling.Roll{}, rolling.Dedicated{}, hdfs.FileSystem{}, spark.Workers{}, spark.Restarts{},
	} {
		guard := reflect.ValueOf(component.Guard())
		for part, check := range guard.Fields() {
			m := reflect.ValueOf(component).MethodByName(part.Name)
			if _, dedicated := component.(rolling.Dedicated); dedicated && part.Name == "Admit" {
				continue // its After gives the vote, before it asks for the broker
			}
			if m.IsValid() && m.Type() == part.Type && check.IsNil() {
				t.Errorf("%T has %s, and its guard leaves it out", component, part.Name)
			}
		}
	}
}
