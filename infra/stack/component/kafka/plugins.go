package kafka

import (
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/release/plugin"
)

// recoverPlugins returns the plugins that are recorded in a machine's configuration directory.
func recoverPlugins(r *survey.Survey, machine, dir string) (plugins []config.Plugin) {
	recorded, err := plugin.Read(r.Remains[machine].Texts, dir)
	if err != nil {
		r.Add(machine, "%v", err)
	}
	for _, p := range recorded {
		plugins = append(plugins, config.Plugin(p))
	}
	return plugins
}

// notePlugins lists the files that the machines do not record. The digest of a release with plugins is unknown until those
// files are back, so it cannot be compared with the installed one.
func notePlugins(r *survey.Survey, plugins []config.Plugin) {
	for _, p := range config.PluginSpecs(plugins) {
		switch {
		case len(p.Maven) > 0:
			r.Note("the lock file of plugin %s cannot be recovered; restore %s from version control, or let `ops preview` resolve it again", p.Name, p.Coordinates().File())
		case !p.Remote():
			r.Note("plugin %s was installed from the local file %s; restore that file, or change the path in kafka.plugins", p.Name, p.Archive)
		}
	}
	r.Note("if the plugins or the Kafka release differ from the installed ones, `ops up` replaces them in a rolling restart; check with `ops preview`, and set kafka.release first if Kafka was installed from an Apache archive")
}
