package catalog

import (
	"slices"
	"strings"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/provision/problem"
)

func secrets() (all []component.Secrets) {
	for _, one := range All() {
		if holder, ok := one.(component.SecretHolder); ok {
			all = append(all, holder.Secrets())
		}
	}
	return all
}

// SecretPrefixes returns the prefixes of the components' secrets, such as "connect.".
func SecretPrefixes() (all []string) {
	for _, s := range secrets() {
		all = append(all, s.Prefix)
	}
	return all
}

// IsComponentSecret reports whether a key consists of one of the [SecretPrefixes] and a name.
func IsComponentSecret(key string) bool {
	return slices.ContainsFunc(SecretPrefixes(), func(prefix string) bool { return key != prefix && strings.HasPrefix(key, prefix) })
}

// UsedSecrets returns the sorted keys of the secrets that an update reads.
func UsedSecrets(c config.Config) []string {
	keys := c.CoreSecrets()
	for _, s := range secrets() {
		for _, name := range s.Names(c) {
			keys = append(keys, s.Prefix+name)
		}
	}
	slices.Sort(keys)
	return keys
}

// LoadSecrets adds the components' secrets to the config, from their values by key. It reports missing and invalid values.
func LoadSecrets(c *config.Config, values map[string]string) error {
	var problems problem.List
	for _, s := range secrets() {
		for _, name := range s.Names(*c) {
			if s.Optional && values[s.Prefix+name] == "" {
				continue
			}
			into := s.Values(c)
			if *into == nil {
				*into = map[string]config.Secret{}
			}
			if (*into)[name] = config.NewSecret(values[s.Prefix+name]); !(*into)[name].Set() {
				problems.Add(s.Section, "secret %s is not set; run `ops secret set %s%[1]s`", name, s.Prefix)
			} else if s.Check != nil {
				if err := s.Check(s.Prefix+name, values[s.Prefix+name]); err != nil {
					problems.Add(s.Section, "%v", err)
				}
			}
		}
	}
	return problems.Err()
}
