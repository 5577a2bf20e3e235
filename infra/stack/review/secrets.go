package review

import (
	"fmt"
	"maps"
	"slices"

	"weir/infra/stack/config"
)

// withoutUnsetSecrets returns the configs with a placeholder for each secret's name that neither stack file sets,
// because it may be a pasted password. Different names get different placeholders, so that a change is still found.
func withoutUnsetSecrets(before, after Revision) (was, now config.Config) {
	set, hidden := outsideCluster(before.File), map[string]string{}
	maps.Copy(set, outsideCluster(after.File))
	hide := func(name string) string {
		if name == "" || set[config.Namespace+config.KeyConnect+name] != nil {
			return name
		}
		if hidden[name] == "" {
			hidden[name] = fmt.Sprintf("[unset secret %d]", len(hidden)+1)
		}
		return hidden[name]
	}
	return renameSecrets(before.Config, hide), renameSecrets(after.Config, hide)
}

// renameSecrets returns a copy of the config in which connectors and mirrors refer to other secrets.
func renameSecrets(c config.Config, rename func(string) string) config.Config {
	if c.Connect == nil {
		return c
	}
	section := *c.Connect
	c.Connect, section.Connectors, section.Mirrors = &section, slices.Clone(section.Connectors), slices.Clone(section.Mirrors)
	for i, one := range section.Connectors {
		section.Connectors[i].Secrets = maps.Clone(one.Secrets)
		for _, key := range unionOfKeys(one.Secrets, nil) {
			section.Connectors[i].Secrets[key] = rename(one.Secrets[key])
		}
	}
	for i, m := range section.Mirrors {
		section.Mirrors[i].From.Password = rename(m.From.Password)
	}
	return c
}
