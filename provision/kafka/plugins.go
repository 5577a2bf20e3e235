package kafka

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/configdef"
	"weir/provision/kafka/internal/classcheck"
	"weir/provision/kafka/internal/tokens"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/message/hint"
	"weir/provision/release"
	"weir/provision/release/plugin"
)

// libraryScript is the file that starts the JVM for all servers and tools, and librariesOnly is the end of the
// class path in it.
const (
	libraryScript = "bin/lib.sh"
	librariesOnly = `$root/libs/*"`
)

// WithPlugins returns a Kafka release with plugins added to its files and to its class path. See [plugin.Add] for
// root and the errors.
func WithPlugins(l release.Lock, plugins []plugin.Plugin, root string) (release.Lock, error) {
	if len(plugins) == 0 {
		return l, nil
	}
	i := slices.IndexFunc(l.Items, func(i release.Item) bool { return i.Place == libraryScript })
	if i < 0 || strings.Count(l.Items[i].Text, librariesOnly) != 1 {
		return release.Lock{}, fmt.Errorf("release %s: %s does not set the class path", l, libraryScript)
	}
	script := l.Items[i]
	script.Text = strings.Replace(script.Text, librariesOnly, classPath("$root", plugins)+`"`, 1)
	return plugin.Add(l.With(script), plugins, root)
}

// classPath returns the class path of the release in dir. Kafka's JARs come first, so that no plugin can shadow them.
func classPath(dir string, plugins []plugin.Plugin) string {
	entries := []string{dir + "/libs/*"}
	for _, p := range plugins {
		if !p.Isolated {
			entries = append(entries, dir+"/"+p.Dir()+"/*")
		}
	}
	return strings.Join(entries, ":")
}

// addPlugins records the plugins on every machine, and adds the check for missing classes. That check also runs
// without plugins, because the last one may just have been removed.
func (s Spec) addPlugins(states map[string]machine.State) {
	for name, state := range states {
		check := classcheck.Check{Link: s.Release.Link(), ClassPath: classPath(s.Release.Link(), s.Plugins), Required: len(s.Plugins) > 0}
		for _, f := range state.Files {
			if f.Path == s.ConfigFile() || f.Path == s.ControllerFile() {
				check.References = append(check.References, s.classReferences(f)...)
			}
		}
		if check.Required || len(check.References) > 0 {
			state.Precheck = state.Precheck.And(check.Script())
		}
		state.Files = append(state.Files, plugin.Files(s.Layout, s.Plugins)...)
		states[name] = state
	}
}

// classReferences returns the classes that the user's settings in a server's properties file name. A setting that
// Kafka does not define counts only if there is a plugin that could read it.
func (s Spec) classReferences(f machine.File) []classcheck.Reference {
	settings, _ := properties.Overrides(f.Content) // weir generated the file
	for key, value := range settings {
		if SecretReference.MatchString(value) {
			settings[key] = s.Secrets[key]
		}
	}
	providers := strings.Split(strings.ReplaceAll(settings[listener.ProvidersKey], " ", ""), ",")
	return slices.DeleteFunc(classcheck.References(settings, f.Path == s.ConfigFile()), func(r classcheck.Reference) bool {
		if r.Class == tokens.Class && s.oauth() != nil { // it is not in the release, and has a precheck of its own
			return true
		}
		if rest, ok := strings.CutPrefix(r.Setting, listener.ProvidersKey+"."); ok {
			name := strings.TrimSuffix(rest, ".class")
			return name == secretProvider || !slices.Contains(providers, name)
		}
		return len(s.Plugins) == 0 && !configdef.Of(s.Version).Defines(configdef.Broker, r.Setting)
	})
}

// ReplacesPlugins reports whether s changes or removes a plugin of the previous spec.
func (s Spec) ReplacesPlugins(previous Spec) bool {
	return slices.ContainsFunc(previous.Plugins, func(p plugin.Plugin) bool { return !slices.ContainsFunc(s.Plugins, p.Equal) })
}

// CheckDynamicClasses returns an error if one of a broker's dynamic settings names a third-party class. The broker
// loads that class at startup, but the check for missing classes covers only the properties files.
func (s Spec) CheckDynamicClasses(b Broker, dynamic map[string]string) error {
	for _, r := range classcheck.References(dynamic, true) {
		if !IsBuiltInClass(r.Class) && s.Setting(b, r.Setting) != dynamic[r.Setting] {
			return hint.Wrap(fmt.Errorf("cannot change or remove a plugin: the dynamic setting %s of broker %d names the class %s", r.Setting, b.ID, r.Class),
				"declare the same value in kafka.config, or delete it with `ops config set broker %d --unset %s` (broker all if it is cluster-wide)", b.ID, r.Setting)
		}
	}
	return nil
}

// IsBuiltInClass reports whether a class is in one of the packages of Apache Kafka or the JDK.
func IsBuiltInClass(name string) bool {
	return slices.ContainsFunc([]string{"org.apache.kafka.", "kafka.", "java.", "javax.", "sun.", "com.sun."}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
