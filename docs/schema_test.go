package docs

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v5"
	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/schema"
)

// compileSchema compiles the stack file's schema, or the part of it at a fragment such as "#/definitions/Kafka".
func compileSchema(t *testing.T, text, fragment string) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	if err := c.AddResource("weir.schema.json", strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("weir.schema.json" + fragment)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// decodeYAML returns a YAML document as the JSON value that an editor validates.
func decodeYAML(t *testing.T, text string) (value any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	encoded, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(encoded, &value)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return value
}

// otherFormats lists a top-level key of each kind of YAML in the manual that is not part of a stack file.
var otherFormats = []string{"runs-on", "runtime", "route", "on", "variables", "reports"}

// Most examples are fragments. Each is checked against the first section that has all of its keys.
func TestSchema_AcceptsTheManualsExamples(t *testing.T) {
	examples := map[string][]string{}
	for page, text := range pages(t) {
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			if block[1] == "yaml" {
				examples[page] = append(examples[page], block[2])
			}
		}
	}
	files, _ := filepath.Glob("examples/Pulumi.*.yaml")
	for _, file := range files {
		examples[file] = []string{read(t, file)}
	}
	whole := compileSchema(t, schema.JSON, "")
	partial := strings.Replace(schema.JSON, "\"required\": [\n        \"machines\"\n      ]", `"required": []`, 1) // of Config
	var sections []*jsonschema.Schema
	for _, name := range []string{"Config", "Kafka"} {
		sections = append(sections, compileSchema(t, partial, "#/definitions/"+name))
	}
	job := compileSchema(t, partial, "#/definitions/Job")
	job.Required = nil
	sections = append(sections, job)
	checked := 0
	for page, texts := range examples {
		for _, text := range texts {
			value := decodeYAML(t, text)
			if list, ok := value.([]any); ok {
				value = map[string]any{"jobs": list}
			}
			keys := slices.Collect(maps.Keys(value.(map[string]any)))
			if slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(otherFormats, key) }) {
				continue
			}
			schema := sections[0].Properties["users"] // the only keys that are names
			if strings.Contains(text, "weir:") {
				schema = whole
			} else if i := slices.IndexFunc(sections, func(s *jsonschema.Schema) bool { return hasAll(s, keys) }); i >= 0 {
				schema = sections[i]
			}
			if checked++; schema.Validate(value) != nil {
				t.Errorf("%s:\n%s\n%#v", page, text, schema.Validate(value))
			}
		}
	}
	if len(files) == 0 || checked < 30 {
		t.Errorf("checked only %d examples, %d of them files", checked, len(files))
	}
}

func hasAll(s *jsonschema.Schema, keys []string) bool {
	return !slices.ContainsFunc(keys, func(key string) bool { return s.Properties[key] == nil })
}

// An editor must flag the keys and types that the parser rejects, and no valid file.
func TestSchema_AgreesWithTheParser(t *testing.T) {
	const head = "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1}]\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n"
	const secured = "    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}\n"
	schema := compileSchema(t, schema.JSON, "")
	for _, c := range []struct {
		name, file string
		valid      bool
	}{
		{"sections without a value", head + "    zookeeper:\n    kafka:\n    topics:\n", true},
		{"numbers as text", head + "    zookeeper: {}\n    kafka: {config: {log.retention.hours: 1, auto.create.topics.enable: false}}\n    os: {swappiness: 1}\n", true},
		{"anchors", "x-topic: &topic {partitions: 3}\n" + head + secured + "    topics: [{<<: *topic, name: t}]\n", true},
		{"secrets and other namespaces", head + secured + "    users: {u: }\n  weir:password.u: {secure: v1:abc}\n  weir:sudoPassword: {secure: v1:abc}\n  aws:region: north\n", true},
		{"no namespace", strings.Replace(head, "weir:cluster", "cluster", 1), true},
		{"misspelled config", strings.Replace(head, "config:", "confg:", 1), false},
		{"misspelled cluster", strings.Replace(head, "weir:cluster", "weir:clustr", 1), false},
		{"misspelled namespace", strings.Replace(head, "weir:cluster", "wier:cluster", 1), false},
		{"secret references", head + "  weir:sudoPassword: {env: SUDO}\n  weir:sshPassword: {file: a}\n  weir:connect.db: {command: cat a}\n", true},
		{"misspelled reference", head + "  weir:sudoPassword: {comand: cat a}\n", false},
		{"two references", head + "  weir:sudoPassword: {env: SUDO, file: a}\n", false},
		{"expanded variable", head + "  weir:sudoPassword: {env: $SUDO}\n", false},
		{"misspelled secret", head + "  weir:sudoPasword: {secure: v1:abc}\n", false},
		{"misspelled section", head + "    kafak: {}\n", false},
		{"misspelled key in a section", head + "    kafka: {mode: kraft, verison: 4.4.0}\n", false},
		{"misspelled key in a list", head + secured + "    topics: [{name: t, partitons: 3}]\n", false},
		{"misspelled key in a map", head + secured + "    users: {u: {wirte: [t]}}\n", false},
		{"section that is not indented", head + "  kafka: {}\n", false},
		{"unencrypted secret", head + "  weir:sudoPassword: hunter2\n", false},
		{"unknown mode", head + "    kafka: {mode: raft}\n", false},
		{"unknown operation", head + secured + "    users: {u: {acls: [{allow: [read], topics: [t]}]}}\n", false},
		{"string for a number", head + secured + "    topics: [{name: t, partitions: many}]\n", false},
		{"missing name", head + secured + "    topics: [{partitions: 3}]\n", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, parseErr := parse.File(config.Source{Stack: "prod", Offline: true}, []byte(c.file))
			if schemaErr := schema.Validate(decodeYAML(t, c.file)); (schemaErr == nil) != c.valid || (parseErr == nil) != c.valid {
				t.Errorf("want valid: %t\nschema: %v\nparser: %v\n%s", c.valid, schemaErr, parseErr, c.file)
			}
		})
	}
}
