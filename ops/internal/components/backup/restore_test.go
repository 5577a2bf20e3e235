package backup

import (
	"maps"
	"testing"

	"weir/jobs/backup/restore"
	"weir/provision/kafka"
)

func TestRestore_IsRecognizedByItsSettings(t *testing.T) {
	if !maps.Equal(restore.Overrides, kafka.RestoreSettings) {
		t.Errorf("a restore sets %v, but the other commands expect %v", restore.Overrides, kafka.RestoreSettings)
	}
}
