package users

import (
	"maps"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka/access"
)

// effectiveQuotas returns a declared user's quotas, including the defaults. The users of jobs have no quotas.
//
// Kafka's default user entity is not used, because it also limits super users and anonymous clients. The brokers, ops and every
// job would need an exemption, which would have to be created before them and removed after them.
func effectiveQuotas(c config.Config, name string) map[string]float64 {
	all := map[string]float64{}
	if u, declared := c.Users[name]; declared {
		maps.Copy(all, c.DefaultQuotas)
		maps.Copy(all, u.Quotas)
	}
	return all
}

// validateDefaultQuotas requires kafka.security, because with custom listeners, weir's clients can authenticate as a declared user.
func validateDefaultQuotas(c *validate.Checker) {
	if len(c.Config.DefaultQuotas) > 0 && (c.Config.Kafka == nil || c.Config.Kafka.Security == nil) {
		c.Add("defaultQuotas", "requires kafka.security, because weir's own clients need separate users")
	}
	for _, p := range access.ValidateQuotas("defaultQuotas", c.Config.DefaultQuotas) {
		c.Add(p.Path, "%s", p.Message)
	}
}

// WithDefaultQuotas returns a copy of the config in which defaultQuotas has each quota that all users have, if most of
// them, and at least two, share its value. The cluster stores only the result for each user, which does not change.
func WithDefaultQuotas(c config.Config) config.Config {
	if c.Kafka == nil || c.Kafka.Security == nil {
		return c
	}
	defaults := map[string]float64{}
	for _, quota := range access.Quotas() {
		counts := map[float64]int{}
		for _, u := range c.Users {
			counts[u.Quotas[quota]]++
		}
		for limit, n := range counts {
			if counts[0] == 0 && n > max(1, len(c.Users)/2) {
				defaults[quota] = limit
			}
		}
	}
	if len(defaults) == 0 {
		return c
	}
	c.DefaultQuotas, c.Users = defaults, maps.Clone(c.Users)
	for name, u := range c.Users {
		u.Quotas = maps.Clone(u.Quotas)
		if maps.DeleteFunc(u.Quotas, func(quota string, limit float64) bool { return defaults[quota] == limit }); len(u.Quotas) == 0 {
			u.Quotas = nil
		}
		c.Users[name] = u
	}
	return c
}
