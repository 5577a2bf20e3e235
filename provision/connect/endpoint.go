package connect

import (
	"maps"
	"strings"

	"weir/provision/connect/workerplugin"
)

const extensionsKey = "rest.extension.classes"

// withEndpoint returns the user's settings, with the metrics endpoint added to their own REST extensions if they have any.
func withEndpoint(config map[string]string) map[string]string {
	if own, set := config[extensionsKey]; set {
		config = maps.Clone(config)
		config[extensionsKey] = strings.TrimSuffix(workerplugin.EndpointClass+","+own, ",")
	}
	return config
}

// removeEndpoint is the inverse of withEndpoint. It changes config.
func removeEndpoint(config map[string]string) {
	if own, added := strings.CutPrefix(config[extensionsKey], workerplugin.EndpointClass); added {
		config[extensionsKey] = strings.TrimPrefix(own, ",")
	}
}
