package validate

import (
	"fmt"
	"strings"

	"weir/provision/machine/properties"
	"weir/provision/problem"
)

// EvenVotersWarning explains why an even number of voters is probably a mistake.
func EvenVotersWarning(n int, voters string) string {
	if n == 2 {
		return "with 2 " + voters + ", the quorum is lost whenever one is down, including during every restart; use an odd number"
	}
	return fmt.Sprintf("with %d %s, losing %d breaks the quorum, just as with %d; use an odd number", n, voters, n/2, n-1)
}

// PlaintextSecrets warns about system properties in a section's jvmOptions that appear to hold a secret.
func PlaintextSecrets(section, jvmOptions string) (warnings problem.List) {
	for option := range strings.FieldsSeq(jvmOptions) {
		property, isProperty := strings.CutPrefix(strings.Trim(option, `"'`), "-D")
		if name, value, _ := strings.Cut(property, "="); isProperty && value != "" && properties.Sensitive(name, value) {
			warnings.Add(section+".jvmOptions", "-D%s appears to contain a secret, which is stored unencrypted (docs/adopt.md#system-properties)", name)
		}
	}
	return warnings
}
