package provider

import (
	"reflect"
	"testing"

	"weir/provision/fleet"
	"weir/provision/hdfs"
	"weir/provision/kafka/procedure/encryption"
	"weir/provision/kafka/procedure/migration"
	"weir/provision/kafka/procedure/policy"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/spark"
	"weir/provision/zookeeper"
)

// The compiler ensures that a guard has every method. A check can then be lost only if one of fleet's defaults
// hides it, which happens if both are embedded and the default is less deeply nested.
func TestGuard_IncludesAllComponentChecks(t *testing.T) {
	defaults := reflect.TypeFor[fleet.Defaults]().PkgPath()
	for _, guard := range []fleet.Gates{
		zookeeper.Ensemble{}, hdfs.FileSystem{}, spark.Workers{}, spark.Restarts{}, restartgate.Roll{}, restartgate.Partial{}, restartgate.Dedicated{},
		policy.Combined(migration.Migration{}, encryption.Encryption{}), policy.Dedicated(restartgate.Dedicated{}, encryption.Encryption{}),
	} {
		isDefault := map[string]bool{}
		for field := range reflect.TypeOf(guard).Fields() {
			if !field.Anonymous {
				continue
			}
			for m := range field.Type.Methods() {
				now := field.Type.PkgPath() == defaults
				if other, seen := isDefault[m.Name]; seen && other != now {
					t.Errorf("%T embeds both an implementation of %s and a default for it", guard, m.Name)
				}
				isDefault[m.Name] = now
			}
		}
	}
}
