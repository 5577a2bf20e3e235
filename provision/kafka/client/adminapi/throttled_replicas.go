package adminapi

import (
	"slices"
	"strings"
)

const (
	// AllReplicas is the list of throttled replicas that covers a whole topic. It cannot be combined with other entries.
	AllReplicas = "*"
	// RebuildMarker begins the entry of [FollowerReplicas] that separates the replicas of a rebuild from the preceding ones.
	// Kafka ignores the entry, because no topic has that partition.
	RebuildMarker = "2147483647:"
)

// SplitReplicas splits a value of [FollowerReplicas] into the list of a rebuild, which begins with the marker, and the rest.
func SplitReplicas(list string) (rest, rebuild string) {
	i := strings.Index(list, RebuildMarker)
	if i < 0 {
		return list, ""
	}
	return strings.TrimRight(list[:i], ", "), list[i:]
}

// JoinReplicas is the inverse of [SplitReplicas]. It omits the entries of the rebuild that the rest already covers.
func JoinReplicas(rest, rebuild string) string {
	if rest == "" {
		return rebuild
	}
	if rebuild == "" || rest == AllReplicas {
		return rest
	}
	covered := strings.Split(strings.ReplaceAll(rest, " ", ""), ",")
	added := slices.DeleteFunc(strings.Split(rebuild, ","), func(entry string) bool { return slices.Contains(covered, entry) })
	return rest + "," + strings.Join(added, ",")
}

// WithoutRebuild removes the throttled replicas of a rebuild from a topic's settings.
func WithoutRebuild(settings map[string]string) {
	switch rest, rebuild := SplitReplicas(settings[FollowerReplicas]); {
	case rebuild == "":
	case rest == "":
		delete(settings, FollowerReplicas)
	default:
		settings[FollowerReplicas] = rest
	}
}
