package connector

import (
	"fmt"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/problem"
)

// variable matches ${PROVIDER:[PATH:]KEY} anywhere in a value, like DEFAULT_PATTERN in Kafka's ConfigTransformer. A worker
// leaves the variable unchanged unless it has the provider, and some plugins use that for their own templates.
var variable = regexp.MustCompile(`\$\{([^}:]*):([^}]*)\}`)

// ReadsWorkerFiles reports whether a value has a variable that could resolve to the workers' credentials or to a
// connector's secrets. The provider file can read nothing else. Any provider that connect.config adds may read files too.
func ReadsWorkerFiles(value string) bool {
	return slices.ContainsFunc(variable.FindAllStringSubmatch(value, -1), func(match []string) bool {
		location := strings.ReplaceAll(match[2], ":", "/")
		// After a symbolic link, .. can lead anywhere.
		return match[1] == "file" || namesWorkerFiles(location) || slices.Contains(strings.Split(location, "/"), "..")
	})
}

var percentEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)

// maxURLNesting allows for a URL in a parameter of another URL, which is encoded again.
const maxURLNesting = 4

// namesWorkerFiles reports whether a text contains the parent directory of [Dir] and [ClientFile], also in a URL.
func namesWorkerFiles(text string) bool {
	for range maxURLNesting {
		text = percentEscape.ReplaceAllStringFunc(text, func(escape string) string {
			decoded, _ := url.PathUnescape(escape) // the pattern matches only valid escapes
			return decoded
		})
	}
	return strings.Contains(path.Clean(text), strings.TrimPrefix(path.Dir(Dir), "/"))
}

// validateVariables checks the settings of a set with one connector or mirror, including the settings from its other keys.
func validateVariables(at string, one Set, p *problem.List) {
	settings := map[string]string{}
	for _, d := range one.Definitions(nil, nil) { // without weir's own references
		maps.Copy(settings, d.Inline())
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		here := fmt.Sprintf("%s.config[%q]", at, key)
		// Each of Kafka's clients and converters loads the providers in its own settings, which have a prefix here.
		if strings.Contains(key, "config.providers") {
			p.Add(here, "a connector's own config provider could read the workers' credentials; remove it, and use secrets (docs/connect.md#secrets)")
		} else if ReadsWorkerFiles(settings[key]) {
			p.Add(here, "has a variable that could read the workers' credentials or another connector's secrets; use secrets instead (docs/connect.md#secrets)")
		}
	}
}
