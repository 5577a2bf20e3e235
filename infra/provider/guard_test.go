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

// If a guard omits a check that its component implements, the check is silently skipped.
func TestGuard_IncludesAllComponentChecks(t *testing.T) {
	for _, component := range []interface{ Guard() fleet.Guard }{
		zookeeper.Ensemble{}, rolling.Roll{}, rolling.Dedicated{}, hdfs.FileSystem{}, spark.Workers{}, spark.Restarts{},
	} {
		guard := reflect.ValueOf(component.Guard())
		for part, check := range guard.Fields() {
			m := reflect.ValueOf(component).MethodByName(part.Name)
			if _, dedicated := component.(rolling.Dedicated); dedicated && part.Name == "Admit" {
				continue // its After method adds the voter before checking the broker
			}
			if m.IsValid() && m.Type() == part.Type && check.IsNil() {
				t.Errorf("%T has %s, and its guard leaves it out", component, part.Name)
			}
		}
	}
}
