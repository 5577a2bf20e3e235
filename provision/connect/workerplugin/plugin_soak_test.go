//go:build soak

package workerplugin_test

import (
	"strings"
	"testing"

	"weir/provision/release"
)

// The plugin overrides methods that are not public, which any release of Kafka can change.
func TestPlugin_CompilesWithEveryRelease_Soak(t *testing.T) {
	for _, name := range release.Available() {
		if version, isKafka := strings.CutPrefix(name, "kafka "); isKafka && !strings.HasPrefix(version, "0.") {
			t.Run(version, func(t *testing.T) { compile(t, version) })
		}
	}
}
