package connector

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"weir/testenv/golden"
)

func exampleSet() Set {
	return Set{
		Connectors: []Connector{
			{Name: "orders", Class: "io.debezium.connector.postgresql.PostgresConnector", Config: map[string]string{"topic.prefix": "shop"}, Secrets: map[string]string{"database.password": "db"}},
			{Name: "copy", Class: "a.Sink", Tasks: 2, Config: map[string]string{"topics": "a, b", deadLetterKey: "rejected"}},
			{Name: "some", Class: "a.Sink", Config: map[string]string{"topics.regex": `shop\.public\..*`}},
			{Name: "any", Class: "a.Sink", Config: map[string]string{"topics.regex": ".*"}, Read: []string{"prices.*"}},
		},
		Mirrors: []Mirror{{
			Name: "old", From: Source{Bootstrap: "old:9092", TLS: new(true), User: "u", Password: "old"},
			Topics: []string{"orders.*", "pays"}, Groups: []string{".*"},
		}},
	}
}

var exampleSecrets = map[string]string{"db": "first marker\n\\ü ", "old": `second "marker"`}

func TestDefinitions_Golden(t *testing.T) {
	set := exampleSet()
	if err := set.Validate().Err(); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, d := range set.Definitions(exampleSecrets, []string{"bootstrap.servers", "ssl.keystore.key"}) {
		text.WriteString(Properties(d.Config(d.SecretFile(set.SecretsOf(d.Name, exampleSecrets), "key").Path)) + "\n")
	}
	for _, a := range set.ACLs() {
		fmt.Fprintln(&text, a)
	}
	if strings.Contains(text.String(), "marker") {
		t.Error("a configuration contains a secret")
	}
	golden.Compare(t, "definitions", text.String())
}

func TestSecretFile(t *testing.T) {
	set := exampleSet()
	record, texts := Record{Set: set, SecretFiles: map[string]string{}}, map[string]string{}
	for _, d := range set.Definitions(exampleSecrets, nil) {
		named := set.SecretsOf(d.Name, exampleSecrets)
		f, other := d.SecretFile(named, "key"), d.SecretFile(named, "another key")
		if f.Path == other.Path || f.Content == other.Content {
			t.Errorf("the name or the checksum of %s does not depend on the key, so it confirms a guess", f.Path)
		}
		record.SecretFiles[d.Name], texts[f.Path] = f.Path, f.Content
	}
	texts[record.File("stack").Path] = record.File("stack").Content
	files, err := ParseFiles(texts)
	if got := files.Secrets("stack"); err != nil || !maps.Equal(got, exampleSecrets) {
		t.Errorf("read back %q, %v", got, err)
	}
}

func TestCovering(t *testing.T) {
	for pattern, want := range map[string]string{
		"orders": "orders", "orders.*": "orders*", `a\.b`: "a.b", "a.b": "a*", "a|b": "a b", "orders|pay.*": "orders pay*", "(eu|us)-orders": "eu-orders us-orders", "orders?": "order orders",
		"a[0-9]b": "a*", "a|.*b": "* a", "(?i)orders": "*", ".*": "*", "^ab.*$": "ab*", "(?<!x)": "*",
	} {
		if got := strings.Join(covering(pattern), " "); got != want {
			t.Errorf("covering(%q) = %q, want %q", pattern, got, want)
		}
	}
}

func TestTopicFilter(t *testing.T) {
	all, some := Mirror{Topics: []string{".*"}}.TopicFilter(), Mirror{Topics: []string{"a", "b.*"}}.TopicFilter()
	for _, internal := range []string{"__consumer_offsets", ConfigsTopic, "connect-offsets", Mirror{Name: "x"}.SyncsTopic()} {
		if all(internal) {
			t.Errorf("%s would be mirrored", internal)
		}
	}
	if !all("orders") || !some("a") || !some("bc") || some("ab") || (Mirror{}).GroupFilter()("") {
		t.Error("patterns must match whole names")
	}
}
