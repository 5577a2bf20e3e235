package component

import "weir/infra/stack/config"

// SecretHolder is a component whose section needs secrets with keys of the form PREFIX.NAME.
type SecretHolder interface {
	Component
	Secrets() Secrets
}

// Secrets describes the secrets of a [SecretHolder]. Changing one restarts what uses it.
type Secrets struct {
	// Prefix includes the dot. Section is the config path at which a missing secret is reported.
	Prefix, Section string
	// Names returns the names of the secrets that a config needs.
	Names func(c config.Config) []string
	// Optional is true if the secrets may be unset.
	Optional bool
	// Check, if it is not nil, validates the value of the secret with the given key.
	Check func(key, value string) error
	// Values returns the field that the Pulumi program loads them into.
	Values func(c *config.Config) *map[string]config.Secret
}
