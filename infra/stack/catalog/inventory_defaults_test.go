package catalog_test

import (
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/inventory"
)

// A handwritten inventory must default to the same units and directories as a default stack.
func TestInventory_DefaultPathsMatchStackDefaults(t *testing.T) {
	c, err := parse.File(config.Source{Stack: "s", Root: t.TempDir()}, []byte(`config:
  weir:cluster:
    machines: [{name: m1, address: 172.30.77.11, container: true}]
    zookeeper: {}
    kafka: {}
`))
	if err != nil {
		t.Fatal(err)
	}
	want := catalog.Inventory(c, "/project")
	got := inventory.Cluster{Kafka: &inventory.Kafka{}, ZooKeeper: &inventory.ZooKeeper{}}
	got.Complete()
	if k, w := got.Kafka, want.Kafka; k.Unit != w.Unit || k.Home != w.Home || k.DataDir != w.DataDir || k.ConfigFile != w.ConfigFile {
		t.Errorf("Kafka: got %+v, want the places of %+v", k, w)
	}
	if z, w := got.ZooKeeper, want.ZooKeeper; z.Unit != w.Unit || z.DataDir != w.DataDir || z.ConfigFile != w.ConfigFile {
		t.Errorf("ZooKeeper: got %+v, want the places of %+v", z, w)
	}
}
