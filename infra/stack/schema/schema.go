// Package schema holds the JSON Schema of the stack file. Its test generates it from the types in package
// config, together with the reference.
package schema

import (
	_ "embed"
	"encoding/json"
	"fmt"
)

// JSON is the schema.
//
//go:embed weir.schema.json
var JSON string

// Defaults returns the literal defaults, keyed by type and key, such as "Kafka.port".
func Defaults() map[string]string {
	var root struct {
		Definitions map[string]struct {
			Properties map[string]struct{ Default any }
		}
	}
	_ = json.Unmarshal([]byte(JSON), &root) // a test compiles the schema
	all := map[string]string{}
	for section, definition := range root.Definitions {
		for key, property := range definition.Properties {
			if property.Default != nil {
				all[section+"."+key] = fmt.Sprint(property.Default)
			}
		}
	}
	return all
}
