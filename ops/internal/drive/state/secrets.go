package state

import (
	"encoding/json"
	"regexp"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/sig"

	"weir/provision/machine/properties"
)

var (
	// secretName matches the names of the properties that hold a secret.
	secretName = regexp.MustCompile(`(?i)(` + properties.SecretKeywords + `)$`)
	// settingsName matches the names of the properties that map arbitrary keys to values.
	settingsName = regexp.MustCompile(`(?i)(secrets|config|args)$`)
)

// Secrets returns the secret strings in the output of pulumi stack export --show-secrets.
//
// Pulumi marks a whole list or object as secret if one of its values is. Within one, only the properties that are meant for
// secrets count, because its other values include the machines' names and addresses.
func Secrets(export []byte) (all []string, err error) {
	var document any
	if err := json.Unmarshal(export, &document); err != nil {
		return nil, err
	}
	// marked is true within a secret value. meant is true if v is itself marked, or its name allows for a secret.
	var visit func(v any, name string, marked, meant bool)
	visit = func(v any, name string, marked, meant bool) {
		switch v := v.(type) {
		case string:
			if marked && meant {
				all = append(all, v)
			}
		case []any:
			for _, item := range v {
				visit(item, name, marked, settingsName.MatchString(name))
			}
		case map[string]any:
			if text, ok := v["plaintext"].(string); ok && v[sig.Key] == sig.Secret {
				var value any
				if parseErr := json.Unmarshal([]byte(text), &value); parseErr != nil {
					err = parseErr
				}
				visit(value, name, true, true)
				return
			}
			for key, item := range v {
				visit(item, key, marked, settingsName.MatchString(name) || secretName.MatchString(key))
			}
		}
	}
	visit(document, "", false, false)
	return all, err
}
