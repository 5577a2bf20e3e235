package migration

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry/registrytest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/restartgate"
)

// migrationFor returns a Migration for a cluster whose metadata is under /kafka in the given ensemble.
func migrationFor(t *testing.T, e *registrytest.Ensemble) Migration {
	t.Helper()
	admin, err := cluster.NewAdmin(nil, kafka.VersionOrDefault(kafka.DefaultVersion).In(kafka.ZooKeeper), e, nil)
	if err != nil {
		t.Fatal(err)
	}
	return Migration{Spec: kafka.Spec{ZooKeeper: []string{"192.0.2.1:2181"}, Chroot: "/kafka"}, Roll: restartgate.Roll{Admin: admin}}
}

func TestEnsemble_ReportsMigrationProgress(t *testing.T) {
	e := &registrytest.Ensemble{}
	m := migrationFor(t, e)
	e.Put("/kafka/cluster/id", `{"version":"1","id":"IXGgHbwnR6K2_FnNpOhgJA"}`)
	e.Put("/kafka/brokers/ids", "")
	e.Put("/kafka/brokers/ids/1", `{"host":"b1","port":9092}`)
	if id, err := m.ensemble().clusterID(t.Context()); err != nil || id != "IXGgHbwnR6K2_FnNpOhgJA" {
		t.Errorf("got the cluster %q, %v", id, err)
	}
	if all, err := m.ensemble().registered(t.Context()); err != nil || !maps.Equal(all, map[int32]bool{1: true}) {
		t.Errorf("got the brokers %v, %v; want broker 1", all, err)
	}
	for _, c := range []struct{ controller, migration, wants string }{
		{`{"brokerid":1}`, `{"kraft_metadata_offset":-1}`, "broker 1 remains the active controller"},
		{`{"brokerid":3001,"kraftControllerEpoch":4}`, `{"kraft_metadata_offset":-1}`, "the KRaft controllers are still copying the metadata"},
		{`{"brokerid":3001,"kraftControllerEpoch":4}`, `{"kraft_metadata_offset":12}`, ""},
	} {
		e.Put("/kafka/controller", c.controller)
		e.Put("/kafka/migration", c.migration)
		err := m.ensemble().checkCopied(t.Context())
		if (err == nil) != (c.wants == "") || err != nil && !strings.Contains(err.Error(), c.wants) {
			t.Errorf("%s, %s: got %v, want %q", c.controller, c.migration, err, c.wants)
		}
	}
	if id, known := Successor(t.Context(), m.ensemble().Registry); id != 3001 || !known {
		t.Errorf("got controller %d, %t; want 3001", id, known)
	}
}

// After the KRaft znodes are deleted, a broker becomes the controller with an epoch above the KRaft
// controller's.
func TestEnsemble_ReleaseRestoresZooKeeperController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &registrytest.Ensemble{}
		e.Put("/kafka/controller", `{"brokerid":3001,"kraftControllerEpoch":4}`)
		e.Put("/kafka/controller_epoch", "4")
		e.Put("/kafka/migration", `{"kraft_metadata_offset":12}`)
		e.Put("/kafka/brokers/ids", "")
		e.Put("/kafka/brokers/ids/2", `{"host":"b2","port":9092}`)
		go func() {
			for e.Has("/kafka/controller") {
				time.Sleep(time.Second)
			}
			e.Put("/kafka/controller", `{"brokerid":2}`)
		}()
		id, err := migrationFor(t, e).ensemble().release(t.Context())
		if err != nil || id != 2 || e.Has("/kafka/migration") {
			t.Errorf("got controller %d, %v, and notes of the migration: %t; want broker 2, and none", id, err, e.Has("/kafka/migration"))
		}
		if epoch := e.Get("/kafka/controller_epoch"); epoch != "5" {
			t.Errorf("got the epoch %s, want 5", epoch)
		}
	})
}
