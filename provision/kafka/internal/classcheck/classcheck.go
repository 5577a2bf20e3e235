// Package classcheck verifies on a machine that a server can load the classes that its settings name, with the
// release and the Java runtime that it will use. Kafka's own validation loads only the settings of type CLASS; it
// loads the others, such as metric.reporters and authorizer.class.name, during startup.
package classcheck

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/internal/jaas"
	"weir/provision/remote"
)

// Reference is a class that a setting names.
type Reference struct {
	Setting, Class string
	// ClassPath is searched before the server's class path. Only tiered storage has one.
	ClassPath string
}

var (
	// classSetting matches the names of settings whose value is a class or a list of classes.
	classSetting = regexp.MustCompile(`\.(class|class\.name|classes|reporters|assignors)$|^security\.providers$`)
	// className excludes references to config providers, whose values are unknown.
	className = regexp.MustCompile(`^[\pL_$][\pL\pN_$]*(\.[\pL_$][\pL\pN_$]*)*$`)
)

// tieredStorage lists the managers of tiered storage: the prefix of their Kafka settings, and the default prefix
// of the settings that Kafka passes on to them.
func tieredStorage() map[string]string {
	return map[string]string{"remote.log.storage.manager.": "rsm.config.", "remote.log.metadata.manager.": "rlmm.config."}
}

// References returns the classes that a server with the given settings loads, sorted by setting. Tiered storage
// counts only if it is enabled on a broker.
func References(settings map[string]string, broker bool) (all []Reference) {
	tiered := broker && strings.EqualFold(strings.TrimSpace(settings["remote.log.storage.system.enable"]), "true")
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		classPath, ofTieredStorage := ownClassPath(key, settings)
		if ofTieredStorage && !tiered {
			continue
		}
		for _, class := range classesIn(key, settings[key]) {
			all = append(all, Reference{Setting: key, Class: class, ClassPath: classPath})
		}
	}
	return all
}

func ownClassPath(key string, settings map[string]string) (classPath string, ofTieredStorage bool) {
	for manager, prefix := range tieredStorage() {
		if custom := strings.TrimSpace(settings[manager+"impl.prefix"]); custom != "" {
			prefix = custom
		}
		if strings.HasPrefix(key, manager) || strings.HasPrefix(key, prefix) {
			return strings.TrimSpace(settings[manager+"class.path"]), true
		}
	}
	return "", false
}

func classesIn(key, value string) (classes []string) {
	if strings.HasSuffix(key, "sasl.jaas.config") {
		module, _ := jaas.ParseSetting(value) // validation reports syntax errors
		value = module.Class
	} else if !classSetting.MatchString(key) {
		return nil
	}
	for class := range strings.SplitSeq(value, ",") {
		class = strings.TrimSpace(class)
		if builtIn := strings.HasSuffix(key, ".assignors") && !strings.Contains(class, "."); className.MatchString(class) && !builtIn {
			classes = append(classes, class)
		}
	}
	return classes
}

//go:embed ClassCheck.java
var source string

// Check describes the classes that the servers of one machine load.
type Check struct {
	// Link is the path of the release in ClassPath and in the references.
	Link string
	// ClassPath is the servers' class path, in Java's notation.
	ClassPath  string
	References []Reference
	// Required refuses the change if the checker itself fails. Otherwise that is a warning.
	Required bool
}

// script gives Java two minutes for a check that takes seconds.
const script = `export PATH=/usr/local/sbin:/usr/local/bin:$PATH
work=$(mktemp -d "$staged/classes.XXXXXX") || exit 1
cat >"$work/ClassCheck.java" <<'END_OF_SOURCE'
%sEND_OF_SOURCE
printf %%s %s >"$work/references"
if ! timeout 120 java -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData "$work/ClassCheck.java" "$release" %s "$work/references" >"$work/findings" 2>"$work/errors"; then
  reason=$(cat "$work/errors" "$work/findings" | head -n 1 | cut -c1-300)
  %t || { echo "warning: the classes that the settings name were not checked: ${reason:-the check timed out}"; exit 0; }
  echo "cannot check the plugins: ${reason:-the check timed out}" >&2
  echo 'hint: install a Java runtime that has the module jdk.compiler, such as the one of the distribution, and try again' >&2
  exit 1
fi
[ -s "$work/findings" ] || exit 0
head -n 10 "$work/findings" | cut -c1-500 >&2
echo 'hint: correct the setting or kafka.plugins (docs/plugins.md#missing-classes)' >&2
exit 1
`

// Script returns the script of a machine.Precheck.
func (c Check) Script() string {
	var lines []string
	oneField := strings.NewReplacer("\t", " ", "\n", " ", "\r", " ")
	for _, r := range c.References {
		line := oneField.Replace(r.Setting) + "\t" + r.Class + "\t" + oneField.Replace(r.ClassPath) + "\n"
		if !slices.Contains(lines, line) { // a broker and a controller share most settings
			lines = append(lines, line)
		}
	}
	return fmt.Sprintf(script, source, remote.Quote(strings.Join(lines, "")), remote.QuoteAll(c.Link, c.ClassPath), c.Required)
}
