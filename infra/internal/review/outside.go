package review

import (
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"weir/infra/internal/catalog"
	"weir/infra/internal/config"
	"weir/provision/release"
	"weir/provision/secretref"
)

// compareOutsideCluster returns the differences in the secrets and in Pulumi's own keys, without their values.
func compareOutsideCluster(before, after []byte) (all []Difference) {
	old, current := outsideCluster(before), outsideCluster(after)
	for _, key := range unionOfKeys(old, current) {
		was, had := old[key]
		now, has := current[key]
		switch {
		case !had && key == "encryptionsalt": // the first run adds it, and it only works with the project's passphrase
		case !had:
			all = append(all, withReference(outsideDifference(key, added), now))
		case !has:
			all = append(all, outsideDifference(key, removed))
		case !reflect.DeepEqual(was, now):
			all = append(all, withReference(outsideDifference(key, changed), now))
		}
	}
	return all
}

// outsideCluster returns the values of a valid stack file other than weir:cluster.
func outsideCluster(file []byte) map[string]any {
	var doc struct {
		Config map[string]any `yaml:"config"`
		Pulumi map[string]any `yaml:",inline"`
	}
	_ = yaml.Unmarshal(file, &doc) // the parser has accepted the file
	all := map[string]any{}
	for _, key := range []string{"encryptionsalt", "encryptedkey", "secretsprovider", "environment"} { // others can only hold anchors
		if value, ok := doc.Pulumi[key]; ok {
			all[key] = value
		}
	}
	for key, value := range doc.Config {
		if !strings.Contains(key, ":") {
			key = config.Namespace + key
		}
		all[key] = value
	}
	delete(all, config.Namespace+config.KeyCluster)
	return all
}

func outsideDifference(key, action string) Difference {
	d := Difference{Key: key, Action: action, Effect: config.Live, Access: true, Note: "the values of secrets are not compared"}
	switch name, own := strings.CutPrefix(key, config.Namespace); {
	case key == "encryptionsalt" || key == "encryptedkey" || key == "secretsprovider":
		d.Note = "determines who can decrypt the stack's secrets"
	case !own:
		return unknown(key, action, "Pulumi interprets this key")
	case config.SettingOf(name) != "":
		d.Effect, d.Restarts = config.Rolls, true
	case catalog.IsComponentSecret(name):
		d.Restarts = true
	}
	return d
}

// reference returns the secret reference in a value outside weir:cluster, or the zero Reference.
func reference(value any) secretref.Reference {
	mapping, _ := value.(map[string]any)
	ref, _ := secretref.FromMapping(mapping) // fails for an encrypted secret
	return ref
}

// withReference explains what the new value of a secret reads or runs, if it is a reference.
func withReference(d Difference, value any) Difference {
	switch reference(value).Kind {
	case secretref.Command:
		d.Note = "runs a command on the host that applies the stack file"
	case secretref.Env, secretref.File:
		d.Note = "reads the value on the host that applies the stack file"
	}
	return d
}

// usedFiles returns a difference for each touched file that a run uses: the project file, the lock files, and the files
// that the config or a secret reference names, also as a word of a command.
func usedFiles(c config.Config, stackFile []byte, touched []string) (all []Difference) {
	if len(touched) == 0 {
		return nil
	}
	named := map[string]string{} // the key that names each path
	addWords := func(key, text string) {
		for _, word := range append(strings.Fields(text), text) {
			if word = strings.Trim(word, `"';<`); !filepath.IsAbs(word) {
				word = filepath.Join(c.Root, word)
			}
			named[word] = key
		}
	}
	outside := outsideCluster(stackFile)
	for _, key := range slices.Sorted(maps.Keys(outside)) {
		addWords(key, reference(outside[key]).Source)
	}
	c.Include = nil // compareKeys compares their entries
	visitStrings(reflect.ValueOf(c), func(text string) { addWords(config.Namespace+config.KeyCluster, text) })
	for _, file := range touched {
		switch {
		case file == "Pulumi.yaml":
			all = append(all, unknown(file, changed, "the project file selects the state backend and the program"))
		case filepath.Dir(file) == release.LocksDir:
			all = append(all, Difference{Key: file, Action: changed, Effect: config.Rolls, Restarts: true, Access: true,
				Note: "if this stack uses the lock file, its servers restart with other software"})
		case named[filepath.Join(c.Root, file)] != "":
			all = append(all, unknown(file, changed, named[filepath.Join(c.Root, file)]+" names this file"))
		}
	}
	return all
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
