package catalog_test

import (
	"slices"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

const securedWithJobs = `{machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, insecureIgnoreHostKey: true},
kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}, topics: [{name: clicks}],
jobs: [{name: p, kind: producer, machine: a, topic: clicks}, {name: c, kind: popularity, machine: a, topic: clicks, args: {group: counters}}]}`

func TestJobs_GetMinimalACLs(t *testing.T) {
	src := parsetest.Source("test")
	src.Cluster = []byte(securedWithJobs)
	config, err := parse.Cluster(src)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][]string{
		"job-p": {"Read on topic clicks", "Write on topic clicks", "Write on transactionalId weir-producer/clicks/*"},
		"job-c": {
			"Read on group counters", "Read on topic clicks", "Read on topic clicks.dead-letter", "Write on topic clicks.dead-letter",
			"Read on topic clicks.popularity", "Write on topic clicks.popularity", "Write on transactionalId weir-popularity/clicks.popularity/*",
		},
	}
	users := catalog.Inventory(config, "/project").Users
	for _, u := range users {
		var acls []string
		for _, a := range u.ACLs {
			acls = append(acls, a.String())
		}
		if !slices.Equal(acls, want[u.Name]) || u.Password {
			t.Errorf("%s: got %q, want %q, and no password", u.Name, acls, want[u.Name])
		}
	}
	if len(users) != len(want) {
		t.Errorf("got %d users, want %d", len(users), len(want))
	}
}
