package parse_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/include"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stackfile"
)

func indented(text string, spaces int) (out string) {
	for line := range strings.Lines(text) {
		out += strings.Repeat(" ", spaces) + line
	}
	return out
}

// Pulumi normalizes some of these values in a stack file.
func TestInclude_DeclaresTheSameClusterAsOneFile(t *testing.T) {
	const (
		topics = `topics:
  - &base {name: orders, partitions: 6, config: {min.cleanable.dirty.ratio: 0.50, retention.ms: 86_400_000, preallocate: TRUE}}
  - {<<: *base, name: "007"}
  - {name: forever, config: {retention.ms: 9223372036854775807}}
users:
  shop.eu: {write: [orders], quotas: {producer_byte_rate: 1e6}}
  idle:
`
		connectors = `connectors:
  - name: sink
    class: org.example.Sink
    config: {topics: orders, ratio: 1.0, query: "  a\n b: #c\n", empty: ""}
`
	)
	want, err := parse.File(parsetest.Source("prod"),
		[]byte(parsetest.SecuredFile+indented(topics, 4)+"    connect:\n"+indented(connectors, 6)))
	if err != nil {
		t.Fatal(err)
	}
	src := parsetest.WithFiles("teams/shop.yaml", "\ufeff---\r\n"+strings.ReplaceAll(topics, "\n", "\r\n")+"---\r\n", "b.yaml", connectors, "none.yaml", "topics: []")
	file := parsetest.SecuredFile + "    connect:\n    include: [./teams/shop.yaml, b.yaml, none.yaml]\n"
	for name, parse := range map[string]func() (config.Config, error){
		"stack file": func() (config.Config, error) { return parse.File(src, []byte(file)) },
		"Pulumi program": func() (config.Config, error) {
			src := src
			src.Cluster, src.Passwords, src.KafkaSecrets = []byte(strings.SplitN(file, "\n", 3)[2]), want.Passwords, want.KafkaSecrets
			return parse.Cluster(src)
		},
		"flattened": func() (config.Config, error) {
			flat, _, err := include.Flatten([]byte(file), src.ReadIncluded)
			if err != nil {
				return config.Config{}, err
			}
			return parse.File(parsetest.Source("prod"), flat)
		},
	} {
		got, err := parse()
		if got.Include = nil; err != nil || !got.Equal(want) {
			t.Errorf("%s: got %+v, %+v, %+v, error %v; want %+v, %+v, %+v", name, got.Topics, got.Users, got.Connect, err, want.Topics, want.Users, want.Connect)
		}
	}
}

func TestInclude_Problems(t *testing.T) {
	bomb := "topics:\n  - &a0 [x, x, x, x, x, x, x, x, x, x]\n"
	for i := range 12 {
		bomb += fmt.Sprintf("  - &a%d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 10))
	}
	const both = "include: [a.yaml, b.yaml]\n"
	for _, c := range []struct{ name, cluster, a, want string }{
		{"missing file", "include: [gone.yaml]\n", "", "line 6: include[0]: gone.yaml does not exist"},
		{"pattern", "include: [teams/*.yaml]\n", "", "include[0]: teams/*.yaml is a pattern"},
		{"outside the project", "include: [x/../../a.yaml]\n", "", "is not a relative path inside the project directory"},
		{"absolute path", "include: [/a.yaml]\n", "", "is not a relative path inside the project directory"},
		{"stack file", "include: [./Pulumi.prod.yaml]\n", "", "is a stack file or project file"},
		{"listed twice", "include: [b.yaml, ./b.yaml]\n", "", "include[1]: b.yaml is listed twice"},
		{"not a list", "include: b.yaml\n", "", "line 6: include: expected a list of file names"},
		{"two lists", "include: [b.yaml]\ninclude: []\n", "", "line 7: include: duplicate key"},
		{"too many files", "include: [" + strings.Repeat("b.yaml, ", 201) + "]\n", "", "lists 201 files, but the limit is 200"},
		{"too large", both, "topics: []\n" + strings.Repeat("#\n", 2<<20), "with a.yaml, the included files exceed the limit of 4 MiB"},
		{"empty", both, "", "a.yaml: the file is empty"},
		{"only comments", both, "# topics:\n---\n", "a.yaml: the file is empty"},
		{"truncated", both, "topics: []\nusers:\n", "a.yaml: line 2: users: has no value"},
		{"second document", both, "topics: []\n---\nusers: {x: {}}\n", "a.yaml: line 2: a second YAML document"},
		{"repeated section", both, "topics: []\ntopics: [{name: x}]\n", "a.yaml: line 2: topics: duplicate key"},
		{"merge conflict", both, "<<<<<<< HEAD\n=======\n>>>>>>> b\n", "a.yaml: unresolved merge conflict on lines 1 to 3"},
		{"syntax", both, "topics:\n  - {name: x\n", "a.yaml: yaml: line "},
		{"includes itself", both, "include: [a.yaml]\n", "a.yaml: line 1: include: an included file cannot include files"},
		{"other section", both, "kafka: {deleteData: true}\n", "a.yaml: line 1: kafka: unknown key; an included file can declare only"},
		{"own rules", both, "topicRules: {}\n", "a.yaml: line 1: topicRules: unknown key"},
		{"section from a merge key", both, "<<: {jobs: []}\n", "a.yaml: line 1: jobs: unknown key"},
		{"invalid merge key", both, "users: {<<: [x]}\n", "a.yaml: line 1: << requires a mapping"},
		{"recursive alias", both, "topics: &t [*t]\n", "a.yaml: line 1: the values are nested too deeply"},
		{"alias expansion", both, bomb, "exceed the limit of 1000000 values"},
		{"connectors without workers", both, "connectors: [{name: c}]\n", "a.yaml: line 1: connectors: requires a connect section"},
		{"wrong type in the stack file", both + "topics: 5\n", "topics: []", "line 7: topics: expected a list"},
		{"invalid topic", both + "topics: [{name: own}]\n", "topics:\n  - name: x\n    partitions: many\n", "a.yaml: line 3: topics[0].partitions: expected an integer"},
		{"invalid user", both, "users:\n  a.b:\n    reed: [x]\n", `a.yaml: line 3: users["a.b"].reed: unknown key; did you mean read?`},
		{"invalid connector", both + "connect: {connectors: [{name: own, class: a.B}]}\n", "connectors:\n  - name: c\n    class: '?'\n", "a.yaml: line 3: connectors[0].class: must be"},
		{"value that Pulumi converts", both + "connect: {}\n", "connectors:\n  - {name: c, class: a.B, config: {mask: 0x10}}\n", `a.yaml: line 2: connectors[0].config["mask"]: Pulumi would convert 0x10 to 16`},
		{"topic in two files", both, "\ntopics: [{name: b.events}]", `b.yaml: line 1: topics[0]: topic "b.events" is already declared in a.yaml, line 2`},
		{"user in the stack file", both + "users: {shop: {}}\n", "users: {shop: {}}", `a.yaml: line 1: users.shop: user "shop" is already declared in Pulumi.prod.yaml, line 7`},
		{"connector in the stack file", both + "connect: {connectors: [{name: c}]}\n", "connectors: [{name: c}]", `connector "c" is already declared in Pulumi.prod.yaml, line 7`},
		{"colliding topics", both, "topics: [{name: b_events}]", `b.yaml: line 1: topics[0].name: "b.events" collides with topic "b_events" in a.yaml`},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := parse.File(parsetest.WithFiles("a.yaml", c.a, "b.yaml", "topics: [{name: b.events}]"),
				[]byte(parsetest.SecuredFile+indented(c.cluster, 4)))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}

func TestInclude_ReadsOnlyRegularFiles(t *testing.T) {
	src := parsetest.Source("prod")
	src.Root = t.TempDir()
	at := func(name string) string { return filepath.Join(src.Root, name) }
	for _, err := range []error{
		os.Mkdir(at("teams"), 0o755), os.WriteFile(at("teams/a.yaml"), []byte("topics: [{name: a}]"), 0o644),
		os.Symlink("teams/a.yaml", at("link.yaml")), os.Symlink("teams", at("linked")), syscall.Mkfifo(at("fifo"), 0o644),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{
		"teams/a.yaml": "<nil>", "teams/b.yaml": "does not exist", "teams": "not a regular file", "fifo": "not a regular file",
		"link.yaml": "link.yaml is a symbolic link", "linked/a.yaml": "linked is a symbolic link",
	} {
		_, err := parse.File(src, []byte(parsetest.SecuredFile+"    include: ["+name+"]\n"))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", name, err, want)
		}
	}
}

func TestInclude_WarningsNameTheFile(t *testing.T) {
	file := []byte(parsetest.SecuredFile + "    topics: [{name: own}]\n    include: [a.yaml]\n")
	c, err := parse.File(parsetest.WithFiles("a.yaml", "topics:\n  - name: x\n    replicationFactor: 1\n"), file)
	if err != nil {
		t.Fatal(err)
	}
	const want = "a.yaml: line 3: topics[0].replicationFactor: with a replication factor of 1"
	if got := stackfile.Located(file, catalog.Warnings(c)).Err(); !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %v, want %s", got, want)
	}
	if want := []string{"a.yaml"}; !reflect.DeepEqual(c.Include, want) {
		t.Errorf("got the files %q, want %q", c.Include, want)
	}
}

func TestTopicRules(t *testing.T) {
	for _, c := range []struct{ name, rules, brokers, topic, want string }{
		{"all satisfied", `namePattern: 'a|a\.[a-z]+', minReplicationFactor: 3, maxPartitions: 6, maxRetention: 1w`, "", "name: a.b, partitions: 6", "<nil>"},
		{"part of the name", "namePattern: a|b", "", "name: ab", `a.yaml: line 1: topics[0].name: "ab" does not match topicRules.namePattern`},
		{"replication", "minReplicationFactor: 3", "", "name: t, replicationFactor: 2", "is 2, but topicRules.minReplicationFactor is 3"},
		{"default replication", "minReplicationFactor: 4", "", "name: t", "is 3, but topicRules.minReplicationFactor is 4"},
		{"partitions", "maxPartitions: 6", "", "name: t, partitions: 7", "is 7, but topicRules.maxPartitions is 6"},
		{"retention at the limit", "maxRetention: 1d", "", "name: t, config: {retention.ms: 86400000, cleanup.policy: 'compact, delete'}", "<nil>"},
		{"retention", "maxRetention: 1d", "", "name: t, config: {retention.ms: 86400001}", "must be between 0 and topicRules.maxRetention, 1d"},
		{"unlimited retention", "maxRetention: 1d", "", "name: t, config: {retention.ms: -1}", "must be between 0 and"},
		{"Kafka's default retention", "maxRetention: 167h", "", "name: t", "the brokers' default exceeds"},
		{"the brokers' retention", "maxRetention: 30d", "config: {log.retention.hours: 1, log.retention.ms: -1},", "name: t", "the brokers' default exceeds"},
		{"one broker's retention", "maxRetention: 30d", "overrides: [{machines: [a], config: {log.retention.hours: 999}}],", "name: t", "the brokers' default exceeds"},
		{"compaction", "maxRetention: 30d", "", "name: t, config: {cleanup.policy: compact}", "records never expire"},
		{"the brokers' compaction", "maxRetention: 30d", "config: {log.cleanup.policy: compact},", "name: t", "records never expire"},
		{"exempt", "maxPartitions: 1, exempt: [x, old.*]", "", "name: old.t, partitions: 2", "<nil>"},
		{"not exempt", "maxPartitions: 1, exempt: [old]", "", "name: old.t, partitions: 2", "topicRules.maxPartitions is 1"},
		{"invalid pattern", "namePattern: '('", "", "name: t", "line 7: topicRules.namePattern: error parsing regexp"},
		{"invalid retention", "maxRetention: 30", "", "name: t", "topicRules.maxRetention: must be a number of hours"},
		{"invalid exemption", "exempt: ['*.old']", "", "name: t", "topicRules.exempt[0]: must be a topic name"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := strings.Replace(parsetest.SecuredFile, "kafka: {", "kafka: {"+c.brokers+" ", 1) + "    include: [a.yaml]\n    topicRules: {" + c.rules + "}\n"
			_, err := parse.File(parsetest.WithFiles("a.yaml", "topics: [{"+c.topic+"}]"), []byte(file))
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}
