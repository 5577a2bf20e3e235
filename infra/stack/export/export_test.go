package export_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/export"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stackfile"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
)

func TestExport(t *testing.T) {
	file := parsetest.SecuredFile + "    topics: [{name: own}]\n    users: {shop: {read: [own]}}\n"
	c, err := parse.File(parsetest.Source("prod"), []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	rule := func(user, operation, topic string) access.Rule {
		return access.Rule{Principal: "User:" + user, ACL: access.ACL{Resource: access.Topic, Name: topic, Operation: operation, Host: access.Anywhere}}
	}
	found := export.Existing{
		Topics: []kafka.Topic{
			{Name: "own", Partitions: 1, ReplicationFactor: 3}, {Name: "weir-connect-offsets", Partitions: 1, ReplicationFactor: 3},
			{Name: "b", Partitions: 2, ReplicationFactor: 2, Config: map[string]string{
				"cleanup.policy": "compact,delete", "min.cleanable.dirty.ratio": "0.50", "retention.ms": "9223372036854775807", "leader.replication.throttled.replicas": "*",
			}},
			{Name: "007", Partitions: 1, ReplicationFactor: 3},
		},
		Rules: []access.Rule{
			rule("shop", "Read", "own"), rule("shop", "Write", "own"), rule("CN=x", "Read", "b"), rule("*", "Read", "b"),
			rule("billing", "Read", "b"), rule("billing", "Read", "literal*"), rule("audit", "Read", "*"),
		},
		Passwords: map[string][]string{"shop": {access.SCRAM512}, "billing": {access.SCRAM512}},
		Quotas:    []access.Limits{{User: "billing", Quotas: map[string]float64{"producer_byte_rate": 1048576}}},
	}
	got, err := export.Undeclared(c, found)
	const want = `topics:
  - {name: "007", partitions: 1, replicationFactor: 3}
  - {name: b, partitions: 2, replicationFactor: 2, config: {cleanup.policy: 'compact,delete', min.cleanable.dirty.ratio: "0.50", retention.ms: "9223372036854775807"}}
users:
  audit: {authentication: mtls, read: ['*']}
  billing: {read: [b], quotas: {producer_byte_rate: 1048576}}
`
	if err != nil || string(got.Text) != want {
		t.Fatalf("got %s, %v; want %s", got.Text, err, want)
	}
	notes := []string{`"User:*", because it is not a valid`, `"User:CN=x"`, `"User:billing", because a stack file cannot express`,
		`1 ACL of "User:shop", because the user is already declared`, "deny ACLs to user audit", "second password to user billing"}
	if !slices.EqualFunc(got.Notes, notes, strings.Contains) {
		t.Errorf("got the notes %q, want %q", got.Notes, notes)
	}
	if some, err := export.Undeclared(c, found, "b"); err != nil || some.Topics != 1 || some.Users != 1 {
		t.Errorf("with a prefix: got %s, %v", some.Text, err)
	}

	including, err := stackfile.WithInclude([]byte(file), "a.yaml")
	if err == nil {
		c, err = parse.File(parsetest.WithFiles("a.yaml", string(got.Text)), including)
	}
	if err != nil {
		t.Fatal(err)
	}
	if again, err := export.Undeclared(c, found); err != nil || again.Text != nil {
		t.Errorf("after including the file: got %s, %v; want nothing", again.Text, err)
	}
}

func TestExport_SkipsUnfinishedRestore(t *testing.T) {
	c, err := parse.File(parsetest.Source("prod"), []byte(parsetest.SecuredFile))
	if err != nil {
		t.Fatal(err)
	}
	restoring := kafka.Topic{Name: "t", Partitions: 1, ReplicationFactor: 3, Config: kafka.RestoreSettings}
	got, err := export.Undeclared(c, export.Existing{Topics: []kafka.Topic{restoring}})
	if err != nil || got.Topics != 0 || len(got.Notes) != 1 {
		t.Errorf("got %+v, %v; want only a note", got, err)
	}
}

func TestExport_UserWithoutPasswordChangesNoService(t *testing.T) {
	file := parsetest.SecuredFile + "    monitoring: {}\n"
	before, err := parse.File(parsetest.Source("prod"), []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	acl := access.ACL{Resource: access.Topic, Name: "t", Operation: "Read", Host: access.Anywhere}
	got, err := export.Undeclared(before, export.Existing{Rules: []access.Rule{{Principal: "User:audit", ACL: acl}}})
	if err != nil || got.Users != 1 {
		t.Fatalf("got %+v, %v; want one user", got, err)
	}
	for text, same := range map[string]bool{string(got.Text): true, strings.Replace(string(got.Text), "unmonitored: true", "unmonitored: false", 1): false} {
		after, err := parse.File(parsetest.WithFiles("a.yaml", text), []byte(file+"    include: [a.yaml]\n"))
		if err != nil {
			t.Fatal(err)
		}
		was, errWas := catalog.Monitoring().States(config.Config(before))
		now, errNow := catalog.Monitoring().States(config.Config(after))
		if errWas != nil || errNow != nil || reflect.DeepEqual(was, now) != same {
			t.Errorf("%s: errors %v, %v; want equal machine states: %t", text, errWas, errNow, same)
		}
	}
}
