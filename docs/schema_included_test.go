package docs

import (
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/schema"
)

func TestSchema_AgreesWithTheParserOnIncludeEntries(t *testing.T) {
	const head = "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1}]\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n"
	schema := compileSchema(t, schema.JSON, "")
	src := config.Source{Stack: "prod", Offline: true}
	src.ReadIncluded = func(string) ([]byte, error) { return []byte("topics: []"), nil }
	for entry, valid := range map[string]bool{
		"a.yaml": true, "{file: a.yaml, prefixes: [a.]}": true,
		"{file: a.yaml}": false, "{file: a.yaml, prefixes: []}": false, "{file: a.yaml, prefixes: a.}": false, "{file: a.yaml, prefix: [a.]}": false,
		"{prefixes: [a.]}": false, "{file: a.yaml, prefixes: [1]}": false, "{file: a.yaml, prefixes: [a.], other: 1}": false,
	} {
		file := head + "    include: [" + entry + "]\n"
		_, parseErr := parse.File(src, []byte(file))
		if schemaErr := schema.Validate(decodeYAML(t, file)); (schemaErr == nil) != valid || (parseErr == nil) != valid {
			t.Errorf("%s: want valid: %t\nschema: %v\nparser: %v", entry, valid, schemaErr, parseErr)
		}
	}
}

func TestSchema_AgreesWithTheParserOnIncludedFiles(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}
    connect: {}
    include: [a.yaml]
`
	schema := compileSchema(t, schema.JSON, "#/definitions/IncludedFile")
	for text, valid := range map[string]bool{
		"{topics: [{name: t}], users: {u: {read: [t]}}, connectors: [{name: c, class: a.B}]}": true,
		"topics: []": true,
		"{}":         false, "users:": false, "kafka: {}": false, "include: [a.yaml]": false,
		"topics: [{name: t, partitons: 3}]": false, "connectors: [{name: c}]": false,
	} {
		read := func(string) ([]byte, error) { return []byte(text), nil }
		_, parseErr := parse.File(config.Source{Stack: "prod", Offline: true, ReadIncluded: read}, []byte(file))
		if schemaErr := schema.Validate(decodeYAML(t, text)); (schemaErr == nil) != valid || (parseErr == nil) != valid {
			t.Errorf("%s: want valid: %t\nschema: %v\nparser: %v", text, valid, schemaErr, parseErr)
		}
	}
}
