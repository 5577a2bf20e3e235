package review

import (
	"cmp"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/release"
	"weir/provision/workstation/secretref"
)

// projectFiles select the state backend and the program. Pulumi looks for the program in the project directory before the PATH.
var projectFiles = []string{"Pulumi.yaml", "Pulumi.yml", "Pulumi.json", "weir-stack"}

// separators end a word in a command or a setting.
const separators = " \t\n\"'`;&|<>()=:,"

// usedFiles returns a difference for each touched file that a run uses: the project file, the lock files, and the files
// that the config or a secret reference names.
func usedFiles(c config.Config, stackFile []byte, touched []string) (all []Difference) {
	if len(touched) == 0 {
		return nil
	}
	named := namedFiles(c, stackFile)
	for _, file := range touched {
		switch key := named.keyOf(file); {
		case slices.ContainsFunc(projectFiles, func(name string) bool { return named.resolve(file) == named.resolve(name) }):
			all = append(all, unknown(file, changed, "this file selects the state backend or the program"))
		case named.resolve(filepath.Dir(file)) == named.resolve(release.LocksDir) || file == release.LocksDir:
			all = append(all, Difference{Key: file, Action: changed, Effect: config.Rolls, Restarts: true, Access: true,
				Note: "if this stack uses the lock file, its servers restart with other software"})
		case key != "":
			all = append(all, unknown(file, changed, key+" names this file"))
		}
	}
	return all
}

// fileNames holds everything in a stack file that may name a file, with the key that it belongs to.
type fileNames struct {
	root string
	// paths holds absolute paths, and parents holds the directories above them.
	paths, parents map[string]string
	// inCommands holds the last element of each word of a command. A command can change its directory or build a path from
	// variables, so these match in any directory.
	inCommands map[string]string
	// commands holds each whole command without its quotes and backslashes, for names that contain a separator.
	commands map[string]string
}

func namedFiles(c config.Config, stackFile []byte) fileNames {
	n := fileNames{root: c.Root, paths: map[string]string{}, parents: map[string]string{}, inCommands: map[string]string{}, commands: map[string]string{}}
	outside := outsideCluster(stackFile)
	for _, key := range slices.Sorted(maps.Keys(outside)) {
		ref := reference(outside[key])
		n.add(key, ref.Source, ref.Kind == secretref.Command)
	}
	const cluster = config.Namespace + config.KeyCluster
	if c.Kafka != nil && c.Kafka.TLS != nil {
		n.add(cluster, c.Kafka.TLS.Sign, true)
	}
	if c.Kafka != nil {
		n.add(cluster, c.Kafka.BeforeRestart, true)
		n.add(cluster, c.Kafka.AfterRestart, true)
	}
	c.Include = nil // compareKeys compares their entries
	visitStrings(reflect.ValueOf(c), func(text string) { n.add(cluster, text, false) })
	return n
}

func (n fileNames) add(key, text string, command bool) {
	if command {
		n.commands[unquoted(text)] = key
	}
	separates := func(r rune) bool { return strings.ContainsRune(separators, r) }
	for _, word := range append(strings.FieldsFunc(text, separates), text) {
		if base := filepath.Base(word); command && base != "." && base != ".." {
			n.inCommands[base] = key
		}
		if word == "" || n.paths[n.absolute(word)] != "" {
			continue
		}
		for _, path := range []string{n.absolute(word), n.resolve(word)} {
			for n.paths[path] = key; path != filepath.Dir(path); path = filepath.Dir(path) {
				n.parents[filepath.Dir(path)] = key
			}
		}
	}
}

// keyOf returns the key that names a touched file, or "". If the file is a parent, it is a submodule or a symbolic link.
func (n fileNames) keyOf(file string) string {
	key := cmp.Or(n.paths[n.absolute(file)], n.paths[n.resolve(file)], n.parents[n.absolute(file)], n.parents[n.resolve(file)])
	for element := range strings.SplitSeq(file, "/") { // a command can also name a directory
		key = cmp.Or(key, n.inCommands[element], n.keyOfPattern(element))
	}
	return key
}

// keyOfPattern returns the key of a command that matches a name with a wildcard or as a quoted word, or "".
func (n fileNames) keyOfPattern(name string) string {
	for _, word := range slices.Sorted(maps.Keys(n.inCommands)) {
		if matches, _ := filepath.Match(word, name); matches { // a malformed pattern matches nothing
			return n.inCommands[word]
		}
	}
	for _, command := range slices.Sorted(maps.Keys(n.commands)) {
		if strings.ContainsAny(name, separators) && strings.Contains(command, unquoted(name)) {
			return n.commands[command]
		}
	}
	return ""
}

func unquoted(text string) string {
	return strings.NewReplacer(`"`, "", "'", "", `\`, "").Replace(text)
}

func (n fileNames) absolute(path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(n.root, path)
}

// resolve follows the symbolic links in a path, if it exists.
func (n fileNames) resolve(path string) string {
	target, _ := filepath.EvalSymlinks(n.absolute(path))
	return cmp.Or(target, n.absolute(path))
}

// visitStrings calls visit for each string in a section.
func visitStrings(v reflect.Value, visit func(string)) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.String:
		visit(v.String())
	case reflect.Struct:
		for _, f := range config.Fields(v.Type()) {
			visitStrings(v.FieldByIndex(f.Index), visit)
		}
	case reflect.Slice, reflect.Map:
		for _, item := range v.Seq2() {
			visitStrings(item, visit)
		}
	}
}
