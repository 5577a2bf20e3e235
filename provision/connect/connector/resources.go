package connector

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/problem"
)

var (
	// resourceSetting matches the settings of Connect, Debezium and common source connectors that list topics, groups or
	// transactional IDs.
	resourceSetting = regexp.MustCompile(`^(topics|topic|(.+\.)?kafka\.topic|offsets\.storage\.topic|errors\.deadletterqueue\.topic\.name|` +
		`.*(consumer|producer)\.(override\.)?(group|transactional)\.id)$`)
	// mirrorClass matches MirrorMaker's connectors, which every worker has, and the aliases that Connect accepts for them.
	mirrorClass = regexp.MustCompile(`(^|\.)(Mirror|Weir)(Source|Checkpoint|Heartbeat)(Connector)?$`)
)

// Resource is something that a connector shares with the rest of the cluster: a topic, a group, a transactional ID or a
// secret. A trailing * makes its name a prefix.
type Resource struct {
	// Path is the key that names the resource, such as config["topics"].
	Path, Name string
}

// Resources returns the resources that a valid connector is known to use, and the keys that hide which ones it uses. Its
// plugin and its transforms may use others.
func (c Connector) Resources() (all []Resource, hidden problem.List) {
	add := func(path string, names ...string) {
		for _, name := range names {
			all = append(all, Resource{path, name})
		}
	}
	add("name", c.Name) // its group, its transactional IDs and its offsets are named after it
	add("read", c.Read...)
	add("write", c.Write...)
	if mirrorClass.MatchString(c.Class) {
		hidden.Add("class", "MirrorMaker derives its topics and groups from another cluster")
	}
	for _, key := range slices.Sorted(maps.Keys(c.Config)) {
		path, value := fmt.Sprintf("config[%q]", key), c.Config[key]
		switch {
		case value == "":
		case variable.MatchString(value) || namesWorkerFiles(value):
			hidden.Add(path, "a variable or a file on the workers may hold another team's secret")
		case key == "topics.regex" && strings.Contains(value, "|") && strings.Contains(value, "["): // only Java nests classes, so they can end elsewhere
			hidden.Add(path, "weir cannot interpret a pattern with both alternatives and character classes")
		case key == "topics.regex":
			add(path, covering(value)...)
		case key == prefixKey && strings.HasPrefix(c.Class, "io.debezium."):
			add(path, value, value+".*")
		case key == prefixKey:
			add(path, value+"*")
		case strings.HasSuffix(key, ".id") && resourceSetting.MatchString(key): // an ID can contain commas
			add(path, value)
		case resourceSetting.MatchString(key):
			add(path, list(value)...)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Secrets)) {
		path := fmt.Sprintf("secrets[%q]", key)
		if add(path, c.Secrets[key]); key == "topics.regex" || key == prefixKey || resourceSetting.MatchString(key) {
			hidden.Add(path, "a secret hides the names in this setting")
		}
	}
	return all, hidden
}
