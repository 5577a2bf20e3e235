package kafka

import (
	"maps"
	"math"
	"strconv"
)

// RestoreMarker is the key in [RestoreSettings] that is queried first. Removing it abandons a restore.
const RestoreMarker = "segment.ms"

// RestoreSettings holds the settings that a topic has while a backup is restored into it. Together they mark the restore as unfinished.
// They repeat the overrides in jobs/backup/restore, which this layer cannot import; a test in ops compares the two.
var RestoreSettings = map[string]string{
	"cleanup.policy":                  "delete",
	"retention.ms":                    "-1",
	"retention.bytes":                 "-1",
	"message.timestamp.type":          "CreateTime",
	"message.timestamp.before.max.ms": strconv.FormatInt(math.MaxInt64, 10),
	"message.timestamp.after.max.ms":  strconv.FormatInt(math.MaxInt64, 10),
	"max.message.bytes":               strconv.Itoa(100 << 20),
	RestoreMarker:                     strconv.FormatInt(math.MaxInt64, 10),
	"segment.bytes":                   strconv.Itoa(1 << 30),
}

// Restoring reports whether a restore into the topic is running or was interrupted.
func (t Topic) Restoring() bool {
	for name, value := range RestoreSettings {
		if t.Config[name] != value {
			return false
		}
	}
	return true
}

// KeepingRestore returns a declared topic with the settings of an unfinished restore into the actual topic, if there is one.
// The declared retention or compaction would delete the restored records.
func (t Topic) KeepingRestore(actual Topic) Topic {
	if actual.Restoring() {
		config := map[string]string{}
		maps.Copy(config, t.Config)
		maps.Copy(config, RestoreSettings)
		t.Config = config
	}
	return t
}
