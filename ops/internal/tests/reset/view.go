package reset

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/data/internaltopic"
)

// view is everything that one broker shows to clients, and that they can change.
type view struct {
	Topics map[string]*topic
	// Settings holds the dynamic settings of everything but topics. A hidden value is empty.
	Settings map[setting]string
	ACLs     map[acl]bool
	Quotas   map[quota]float64
	// Users holds the number of iterations of each SCRAM credential.
	Users map[credential]int32
	// Coordinated names the groups and transactions, which end with the internal topics.
	Coordinated map[string]bool
	// Fixed holds the properties that a reset does not restore, by its description.
	Fixed   map[string]string
	Loggers map[string]string
}

func newView() view {
	return view{
		Topics: map[string]*topic{}, Settings: map[setting]string{}, ACLs: map[acl]bool{}, Quotas: map[quota]float64{},
		Users: map[credential]int32{}, Coordinated: map[string]bool{}, Fixed: map[string]string{},
		Loggers: map[string]string{},
	}
}

type topic struct {
	Partitions []partition
	Config     map[string]string
}

type partition struct {
	Replicas      []int32
	Leader, Epoch int32
	InSync        int
	// End is the end offset if this broker leads, or unknown until it serves.
	End int64
}

const unknown = -1

// resource identifies the subject of settings. A broker's name is its ID, or empty for all brokers.
type resource struct {
	Type kmsg.ConfigResourceType
	Name string
}

type setting struct {
	Resource resource
	Name     string
}

type acl struct {
	Type                  kmsg.ACLResourceType
	Pattern               kmsg.ACLResourcePatternType
	Operation             kmsg.ACLOperation
	Permission            kmsg.ACLPermissionType
	Name, Principal, Host string
}

type quota struct {
	// Entity is a JSON object with a name for each entity type, or null for the default.
	Entity, Name string
}

type credential struct {
	User      string
	Mechanism int8
}

// isSettled reports whether every partition has all replicas in sync, and a leader that serves.
func isSettled(views map[int32]view) bool {
	isStarting := func(p partition) bool { return p.Leader < 0 || p.End == unknown || p.InSync < len(p.Replicas) }
	for _, v := range views {
		for _, t := range v.Topics {
			if slices.ContainsFunc(t.Partitions, isStarting) {
				return false
			}
		}
	}
	return true
}

// changedKeys returns the keys that only one map has, or whose values differ.
func changedKeys[K, V comparable](want, got map[K]V) (all []K) {
	for key, value := range want {
		if found, has := got[key]; !has || found != value {
			all = append(all, key)
		}
	}
	for key := range got {
		if _, has := want[key]; !has {
			all = append(all, key)
		}
	}
	return all
}

func (v view) changedTopics(got view) (all []string) {
	for name, t := range v.Topics {
		found := got.Topics[name]
		if found == nil || !reflect.DeepEqual(t.Partitions, found.Partitions) || !maps.Equal(t.Config, found.Config) {
			all = append(all, name)
		}
	}
	for name := range got.Topics {
		if v.Topics[name] == nil {
			all = append(all, name)
		}
	}
	return all
}

// changes describes how another view differs from this one.
func (v view) changes(got view) []string {
	all := slices.Concat(changedKeys(v.Coordinated, got.Coordinated), v.lastingChanges(got))
	for _, name := range v.changedTopics(got) {
		all = append(all, fmt.Sprintf("topic %q", name))
	}
	for _, s := range changedKeys(v.Settings, got.Settings) {
		all = append(all, fmt.Sprintf("setting %q", s.Name))
	}
	for _, a := range changedKeys(v.ACLs, got.ACLs) {
		all = append(all, fmt.Sprintf("the ACLs of %q", a.Principal))
	}
	for _, q := range changedKeys(v.Quotas, got.Quotas) {
		all = append(all, "the quotas of "+q.Entity)
	}
	for _, c := range changedKeys(v.Users, got.Users) {
		all = append(all, fmt.Sprintf("user %q", c.User))
	}
	return all
}

// lastingChanges describes the differences that a reset cannot undo.
func (v view) lastingChanges(got view) []string {
	all := changedKeys(v.Fixed, got.Fixed)
	for name, level := range got.Loggers {
		if level != v.level(name) {
			all = append(all, "the log levels")
			break
		}
	}
	// Kafka 3.9 remembers a deleted partition's epoch, and its coordinators then ignore a new one with a lower epoch
	// (GroupMetadataManager.maybeUpdateCoordinatorEpoch).
	hasMoved := func(p partition) bool { return p.Epoch > 0 }
	for name, t := range got.Topics {
		if internaltopic.Is(name) && slices.ContainsFunc(t.Partitions, hasMoved) {
			all = append(all, "the leaders of "+name)
		}
	}
	return all
}

// level returns a logger's level. Kafka lists a logger only once its class is loaded, and it then inherits its level.
func (v view) level(logger string) string {
	for found := true; found; logger, _, found = strings.CutLast(logger, ".") {
		if level, known := v.Loggers[logger]; known {
			return level
		}
	}
	return v.Loggers["root"]
}
