package review

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"

	"gopkg.in/yaml.v3"

	"weir/infra/internal/config"
	"weir/provision/release"
)

// compareOutsideCluster returns the differences in the secrets and in Pulumi's own keys, without their values.
func compareOutsideCluster(before, after []byte) (all []Difference) {
	old, current := outsideCluster(before), outsideCluster(after)
	for _, key := range unionOfKeys(old, current) {
		was, had := old[key]
		now, has := current[key]
		switch {
		case !had:
			all = append(all, outsideDifference(key, added))
		case !has:
			all = append(all, outsideDifference(key, removed))
		case !reflect.DeepEqual(was, now):
			all = append(all, outsideDifference(key, changed))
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
	case config.ConnectSecretOf(name) != "":
		d.Restarts = true
	}
	return d
}

// usedFiles returns a difference for each touched file that a run uses: the project file, the lock files, and the files
// that the config names, also as a word of a command.
func usedFiles(c config.Config, touched []string) (all []Difference) {
	if len(touched) == 0 {
		return nil
	}
	named := map[string]bool{}
	c.Include = nil // compareKeys compares their entries
	visitStrings(reflect.ValueOf(c), func(text string) {
		for _, word := range append(strings.Fields(text), text) {
			if word = strings.Trim(word, `"';`); !filepath.IsAbs(word) {
				word = filepath.Join(c.Root, word)
			}
			named[word] = true
		}
	})
	for _, file := range touched {
		switch {
		case file == "Pulumi.yaml":
			all = append(all, unknown(file, changed, "the project file selects the state backend and the program"))
		case filepath.Dir(file) == release.LocksDir:
			all = append(all, Difference{Key: file, Action: changed, Effect: config.Rolls, Restarts: true, Access: true,
				Note: "if this stack uses the lock file, its servers restart with other software"})
		case named[filepath.Join(c.Root, file)]:
			all = append(all, unknown(file, changed, fmt.Sprintf("%s%s names this file", config.Namespace, config.KeyCluster)))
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
