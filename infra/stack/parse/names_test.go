package parse_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stackfile"
)

// securedStack is a stack file template. Each test case substitutes a name at one position.
const securedStack = `config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true, rack: r}]
    kafka: {mode: kraft, tls: {}, security: {}, config: {x: 1}}
    topics: [{name: t}]
    users: {u: {read: [t]}}
`

// A name must either be preserved exactly or be rejected with advice to quote it.
func TestParseFile_NeverCoercesNames(t *testing.T) {
	names := []string{"007", "7", "1.10", "0x1F", "12e3", "1_000", "12:30", "no", "Yes", "on", "y", "True", "true", "~", "null", "=", "2026-01-02", ".5", "0b11", "orders"}
	for place, c := range map[string]struct {
		old, with string
		got       func(config.Config) string
	}{
		"a user":             {"users: {u:", "users: {NAME:", func(c config.Config) string { return slices.Collect(maps.Keys(c.Users))[0] }},
		"a topic":            {"topics: [{name: t}]", "topics: [{name: NAME}]", func(c config.Config) string { return c.Topics[0].Name }},
		"a topic of a user":  {"read: [t]", "read: [NAME]", func(c config.Config) string { return c.Users["u"].Read[0] }},
		"a group":            {"read: [t]", "groups: [NAME]", func(c config.Config) string { return c.Users["u"].Groups[0] }},
		"a transactional id": {"read: [t]", "acls: [{allow: [Write], transactionalIds: [NAME]}]", func(c config.Config) string { return c.Users["u"].ACLs[0].TransactionalIDs[0] }},
		"a rack":             {"rack: r", "rack: NAME", func(c config.Config) string { return c.Machines[0].Rack }},
		"a machine":          {"name: a", "name: NAME", func(c config.Config) string { return c.Machines[0].Name }},
		"a broker's machine": {"kafka: {", "kafka: {brokers: {NAME: 1}, ", func(c config.Config) string { return slices.Collect(maps.Keys(c.Kafka.Brokers))[0] }},
		"a setting":          {"x: 1", "NAME: 1", func(c config.Config) string { return slices.Collect(maps.Keys(c.Kafka.Config))[0] }},
		"a quota": {"read: [t]", "quotas: {NAME: 1}", func(c config.Config) string {
			return slices.Collect(maps.Keys(c.Users["u"].Quotas))[0]
		}},
		"the cluster name": {"machines:", "name: NAME\n    machines:", func(c config.Config) string { return c.Name }},
	} {
		for _, name := range names {
			read := func(written string) (string, error) {
				config, err := parse.File(parsetest.Source("demo"),
					[]byte(strings.Replace(securedStack, c.old, strings.ReplaceAll(c.with, "NAME", written), 1)))
				if err != nil {
					return "", err
				}
				return c.got(config), nil
			}
			plain, plainErr := read(name)
			quoted, quotedErr := read(fmt.Sprintf("%q", name))
			switch {
			case quotedErr == nil && quoted != name:
				t.Errorf("%s, %q: became %s", place, name, quoted)
			case plainErr == nil && plain != name:
				t.Errorf("%s, %s: became %s without a word", place, name, plain)
			case plainErr != nil && quotedErr == nil && !strings.Contains(plainErr.Error(), fmt.Sprintf("quote it: %q", name)):
				t.Errorf("%s, %s: got %v, want that it needs quotes", place, name, plainErr)
			}
		}
	}
	_, err := parse.File(parsetest.Source("demo"), []byte(strings.Replace(securedStack, "{u:", "{007:", 1)))
	if want := `line 6: users.007: Pulumi would convert the key 007 to 7; quote it: "007"`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

// A merged mapping only adds missing keys, as in Pulumi's parser.
func TestParseFile_ExpandsMergeKeys(t *testing.T) {
	const file = `common: &ssh {user: admin, agent: true}
config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    ssh: {<<: *ssh, user: root}
    kafka: {}
    zookeeper: {}
    topics:
      - &t {name: orders, partitions: 12, config: {retention.ms: 1000}}
      - {<<: *t, name: bills}
      - &u {partitions: 3, deleteData: true, name: x}
      - <<: [*t, *u]
        name: both
`
	cfg, err := parse.File(parsetest.Source("demo"), []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	settings := config.Settings{"retention.ms": "1000"}
	want := []config.Topic{
		{Name: "orders", Partitions: 12, ReplicationFactor: 1, Config: settings},
		{Name: "bills", Partitions: 12, ReplicationFactor: 1, Config: settings},
		{Name: "x", Partitions: 3, ReplicationFactor: 1, DeleteData: true},
		{Name: "both", Partitions: 12, ReplicationFactor: 1, DeleteData: true, Config: settings},
	}
	if !reflect.DeepEqual(cfg.Topics, want) || cfg.SSH.User != "root" || !cfg.SSH.Agent {
		t.Errorf("got %+v and %+v, want %+v, and root with an agent", cfg.Topics, cfg.SSH, want)
	}
	for wrong, wantErr := range map[string]string{
		strings.Replace(file, "partitions: 12", "partition: 12", 1): "line 9: topics[1].partition: unknown key; did you mean partitions?",
		strings.Replace(file, "<<: *t, name", "<<: 5, name", 1):     "line 10: << requires a mapping",
	} {
		_, err := parse.File(parsetest.Source("demo"), []byte(wrong))
		if err == nil || !strings.Contains(err.Error(), wantErr) {
			t.Errorf("got %v, want %s", err, wantErr)
		}
	}
}

func TestParseFile_ReportsMergeConflictLines(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines:
      - {name: db-1, address: 172.30.63.11}
<<<<<<< HEAD
      - {name: db-2, address: 172.30.63.12}
=======
      - {name: db-3, address: 172.30.63.13}
>>>>>>> shop
`
	const want = "unresolved merge conflict on lines 5 to 9; resolve it and remove the <<<<<<<, ======= and >>>>>>> markers"
	for _, file := range []string{file, strings.ReplaceAll(file, "\n", "\r\n")} {
		if _, err := parse.File(parsetest.Source("demo"), []byte(file)); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
		if _, _, err := stackfile.WithoutCluster([]byte(file)); err == nil || err.Error() != want {
			t.Errorf("beside the cluster: got %v, want %s", err, want)
		}
	}
}
