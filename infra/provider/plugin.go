package provider

import (
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/kafka"
	"weir/provision/release"
	"weir/provision/release/plugin"
)

// Plugin is a set of third-party JARs, which are installed in their own directory of the release.
type Plugin struct {
	// The name of the plugin's directory.
	Name string `pulumi:"name"`
	// The Maven artifacts, as group:artifact:version. Their runtime dependencies are included.
	Maven []string `pulumi:"maven,optional"`
	// The HTTPS URL or local path of a JAR, or of a zip or tar file with JARs. Use it instead of maven.
	Archive *string `pulumi:"archive,optional"`
	// The SHA-256 checksum of the archive, in hex.
	SHA256 *string `pulumi:"sha256,optional"`
	// The artifact names of dependencies to omit.
	Exclude []string `pulumi:"exclude,optional"`
	// Whether the plugin is kept off the JVM's class path, because Kafka loads it with a separate class loader.
	Isolated *bool `pulumi:"isolated,optional"`
}

func pluginsOf(inputs []Plugin) (plugins []plugin.Plugin) {
	for _, input := range inputs {
		var p plugin.Plugin
		carry.Copy(&p, input)
		plugins = append(plugins, p)
	}
	return plugins
}

// withPlugins adds plugins to a Kafka release.
func withPlugins(s *lifecycle.Software, plugins []plugin.Plugin) *lifecycle.Software {
	if len(plugins) == 0 {
		return s
	}
	base := s.Lock
	s.Lock = func(project string) (release.Lock, error) {
		l, err := base(project)
		if err != nil {
			return release.Lock{}, err
		}
		return kafka.WithPlugins(l, plugins, project)
	}
	return s
}
