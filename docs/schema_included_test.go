package docs

import (
	"testing"

	"weir/infra/stack"
)

func TestSchema_AgreesWithTheParserOnIncludedFiles(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}
    connect: {}
    include: [a.yaml]
`
	schema := compileSchema(t, stack.JSONSchema(), "#/definitions/IncludedFile")
	for text, valid := range map[string]bool{
		"{topics: [{name: t}], users: {u: {read: [t]}}, connectors: [{name: c, class: a.B}]}": true,
		"topics: []": true,
		"{}":         false, "users:": false, "kafka: {}": false, "include: [a.yaml]": false,
		"topics: [{name: t, partitons: 3}]": false, "connectors: [{name: c}]": false,
	} {
		_, parseErr := stack.ParseFile(stack.Source{Stack: "prod", Offline: true, ReadIncluded: func(string) ([]byte, error) { return []byte(text), nil }}, []byte(file))
		if schemaErr := schema.Validate(decodeYAML(t, text)); (schemaErr == nil) != valid || (parseErr == nil) != valid {
			t.Errorf("%s: want valid: %t\nschema: %v\nparser: %v", text, valid, schemaErr, parseErr)
		}
	}
}
