package adopt

import (
	"maps"
	"slices"
	"strings"
)

// notePlugins reports the settings that depend on JARs of the old installation. Adoption copies no JARs, because
// their origin is unknown. The settings are kept, so the check for missing classes stops the first `ops up`
// until the plugins are declared.
func (j *evaluator) notePlugins(s Server) {
	for _, key := range slices.Sorted(maps.Keys(s.settings)) {
		switch class := foreignClass(key, s.settings[key]); {
		case isAccessSetting(key) || strings.HasPrefix(key, "confluent."): // refused or omitted
		case class != "":
			j.differs("server.properties: %s needs %s, whose JAR is not copied; declare it under kafka.plugins before you run `ops up` (docs/plugins.md#adopted-clusters)", key, class)
		case strings.HasSuffix(key, ".class.path") && s.settings[key] != "":
			j.differs("server.properties: %s refers to JARs that weir does not manage; declare them under kafka.plugins (docs/plugins.md#adopted-clusters)", key)
		}
	}
}
