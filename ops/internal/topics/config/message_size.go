package config

import (
	"fmt"
	"strconv"
	"strings"
)

// The limits on the size of a record batch.
const TopicSizeKey, BrokerSizeKey = "max.message.bytes", "message.max.bytes"

// usualMessageBytes is the lowest default of those limits in any Kafka version. No lower limit is safe for every cluster,
// because a group's commit is one batch, and its assignment is one record.
const usualMessageBytes = 1_000_000

// SizeWarning returns a warning if the limit named key is too low for an internal topic, and otherwise "".
func SizeWarning(settings map[string]string, key string) string {
	n, err := strconv.Atoi(strings.TrimSpace(settings[key]))
	if err != nil || n >= usualMessageBytes {
		return ""
	}
	return fmt.Sprintf("%s=%d is below the usual 1 MB for internal topics; offset commits, rebalances and other updates that exceed it fail", key, n)
}
