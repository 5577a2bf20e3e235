package kafka

import (
	"embed"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"weir/provision/machine"
	"weir/provision/release"
)

// programs holds the start scripts, the tool scripts and their logging configuration. bin/0.8 holds the tools
// whose classes had different names in Kafka 0.8, and bin/4 the tools that are new in Kafka 4.
//
//go:embed bin config
var programs embed.FS

// packedTools holds frozen copies of the tools, each after a line "-- PATH --". Releases contain these copies, so that
// a change to a tool does not change their digests.
//
//go:embed packed-tools.txt
var packedTools string

// isTool reports whether an embedded file is a script that no server starts from.
func isTool(file string) bool {
	return path.Ext(file) == ".sh" && file != "bin/lib.sh" && file != "bin/kafka-run-class.sh" && !strings.HasSuffix(file, "-server-start.sh")
}

// currentFiles returns the content of the embedded files by path.
func currentFiles() map[string]string {
	files := map[string]string{}
	_ = fs.WalkDir(programs, ".", func(file string, _ fs.DirEntry, _ error) error { // walking embedded files cannot fail
		if text, err := programs.ReadFile(file); err == nil {
			files[file] = string(text)
		}
		return nil
	})
	return files
}

// packedFiles returns the embedded files with the frozen tools instead of the current ones.
func packedFiles() map[string]string {
	files := currentFiles()
	maps.DeleteFunc(files, func(file, _ string) bool { return isTool(file) })
	for _, section := range strings.Split(packedTools, "\n-- ")[1:] {
		file, text, _ := strings.Cut(section, " --\n")
		files[file] = strings.TrimSuffix(text, "\n") + "\n"
	}
	return files
}

// packedPrograms returns the scripts and the logging configuration in a version's release.
func packedPrograms(version string) (items []release.Item) {
	v := VersionOrDefault(version)
	if version == WrongConfigCommand {
		v.Features |= MovedConfigCommand
	}
	for place, text := range v.programs(packedFiles()) {
		// Only files with a shebang are executable; lib.sh is sourced.
		items = append(items, release.Item{Place: place, Text: text, Executable: strings.HasPrefix(text, "#!")})
	}
	return items
}

// tools caches the result of Tools by version, because every use of a stack file needs it.
var tools sync.Map

// Tools returns the tool scripts of a Kafka version, sorted by name. The caller must not modify the slice.
func Tools(version string) []machine.Tool {
	if cached, ok := tools.Load(version); ok {
		return cached.([]machine.Tool)
	}
	var all []machine.Tool
	current, packed := VersionOrDefault(version).programs(currentFiles()), packedPrograms(version)
	for _, place := range slices.Sorted(maps.Keys(current)) {
		if same := func(i release.Item) bool { return i.Place == place && i.Text == current[place] }; isTool(place) {
			all = append(all, machine.Tool{Name: path.Base(place), Content: current[place], Packed: slices.ContainsFunc(packed, same)})
		}
	}
	tools.Store(version, slices.Clip(all))
	return slices.Clip(all)
}

// programs selects the files that belong to the version and adapts them to it. It returns them by their path in a release.
func (v Version) programs(files map[string]string) map[string]string {
	patterns, edit := []string{"bin/*.sh", "config/*.properties"}, strings.NewReplacer()
	switch {
	case !v.Features.Has(BrokerClients):
		patterns = []string{"bin/lib.sh", "bin/kafka-run-class.sh", "bin/*-server-*.sh", "bin/0.8/*.sh", "config/*.properties"}
	case v.Features.Has(MovedTools):
		patterns, edit = []string{"bin/lib.sh", "bin/kafka-*.sh", "bin/4/*.sh", "config/4/*.properties"}, kafka4Replacer(v)
	}
	selected := map[string]string{}
	for _, pattern := range patterns {
		for file, text := range files {
			if matches, _ := path.Match(pattern, file); matches {
				dir, _, _ := strings.Cut(file, "/")
				selected[dir+"/"+path.Base(file)] = edit.Replace(text)
			}
		}
	}
	return selected
}

// kafka4Replacer adapts the Kafka 3 scripts to Kafka 4, which moved some tool classes and uses Log4j 2. This
// avoids a second, nearly identical set of scripts.
func kafka4Replacer(v Version) *strings.Replacer {
	pairs := []string{
		"kafka.admin.AclCommand", "org.apache.kafka.tools.AclCommand",
		"kafka.admin.BrokerApiVersionsCommand", "org.apache.kafka.tools.BrokerApiVersionsCommand",
		"kafka.tools.ConsoleProducer", "org.apache.kafka.tools.ConsoleProducer",
		"-Dlog4j.configuration=file:", "-Dlog4j2.configurationFile=",
		"log4j.properties", "log4j2.properties",
		"Kafka 3", "Kafka 4",
	}
	if v.Features.Has(MovedDumpLog) {
		pairs = append(pairs, "kafka.tools.DumpLogSegments", "org.apache.kafka.tools.DumpLogSegments")
	}
	if v.Features.Has(MovedConfigCommand) {
		pairs = append(pairs, "kafka.admin.ConfigCommand", "org.apache.kafka.tools.ConfigCommand")
	}
	return strings.NewReplacer(pairs...)
}
