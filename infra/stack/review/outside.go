package review

import (
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/provision/workstation/secretref"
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
