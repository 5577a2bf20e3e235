//go:build soak && linux

package startcheck

import (
	"strings"
	"testing"

	"weir/provision/release"
)

// The check uses classes that are not public, which any release of Kafka can change.
func TestCheck_RunsWithEveryRelease_Soak(t *testing.T) {
	for _, name := range release.Available() {
		if version, isKafka := strings.CutPrefix(name, "kafka "); isKafka && !strings.HasPrefix(version, "0.") {
			t.Run(version, func(t *testing.T) {
				findsEndOfEachLog(t, version)
				savesDivergedRecords(t, version)
			})
		}
	}
}
