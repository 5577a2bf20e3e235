package stack

import (
	"strings"

	"weir/provision/problem"
	"weir/provision/properties"
)

// plaintextSecrets warns about system properties in a section's jvmOptions that appear to hold a secret.
func plaintextSecrets(section, jvmOptions string) (warnings problem.List) {
	for option := range strings.FieldsSeq(jvmOptions) {
		property, isProperty := strings.CutPrefix(strings.Trim(option, `"'`), "-D")
		if name, value, _ := strings.Cut(property, "="); isProperty && value != "" && properties.Sensitive(name, value) {
			warnings.Add(section+".jvmOptions", "-D%s appears to contain a secret, which is stored unencrypted (docs/adopt.md#system-properties)", name)
		}
	}
	return warnings
}
