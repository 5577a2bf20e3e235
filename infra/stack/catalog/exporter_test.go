package catalog_test

import (
	"slices"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka/access"
)

// In a secured cluster, the exporter may describe everything but must not read or write.
func TestExporter_HasOnlyDescribeACLs(t *testing.T) {
	config, err := parse.File(parsetest.Source("test"), []byte(`{"config": {"weir:cluster": {
		"machines": [{"name": "a", "address": "10.0.0.1"}], "ssh": {"agent": true, "insecureIgnoreHostKey": true},
		"kafka": {"version": "4.4.0", "mode": "kraft", "tls": {}, "security": {}}, "monitoring": {}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	users := catalog.Inventory(config, "/project").Users
	i := slices.IndexFunc(users, func(u inventory.User) bool { return u.Name == job.User("exporter") })
	if i < 0 || len(users[i].ACLs) != 4 {
		t.Fatalf("got users %+v, want the exporter with rights on topics, groups, transactional ids and the cluster", users)
	}
	for _, a := range users[i].ACLs {
		if a.Operation != access.Describe || a.Deny {
			t.Errorf("it has the right %s", a)
		}
	}
}
