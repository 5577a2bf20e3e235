package users

import (
	"maps"

	"weir/infra/internal/config"
	"weir/infra/internal/survey"
	"weir/provision/kafka/access"
)

// Recover does nothing, because only the running cluster knows its users. See [With].
func (Component) Recover(*survey.Survey) {}

// With returns a copy of the config with the users found in a secured cluster's ACLs and passwords. The
// jobs' users are omitted, because they are implied. Use WithQuotas to add quotas.
func With(c config.Config, rules []access.Rule, passwords map[string][]string) config.Config {
	acls := map[string][]access.ACL{}
	for name := range passwords {
		acls[name] = nil
	}
	for _, r := range rules {
		if name, is := access.ParsePrincipal(r.Principal); is {
			acls[name] = append(acls[name], r.ACL)
		}
	}
	c.Users = nil
	for name, has := range acls {
		if access.ValidateName(name) != nil {
			continue
		}
		if c.Users == nil {
			c.Users = map[string]config.User{}
		}
		r := access.PermissionsOf(has)
		u := config.User{Write: r.Write, Read: r.Read, Groups: r.Groups}
		for _, rules := range r.Rules {
			u.ACLs = append(u.ACLs, config.ACL(rules))
		}
		c.Users[name] = u
	}
	return c
}

// WithQuotas returns a copy of the config with the cluster's quotas applied to the users that With found.
func WithQuotas(c config.Config, all []access.Limits) config.Config {
	c.Users = maps.Clone(c.Users)
	for _, l := range all {
		if u, declared := c.Users[l.User]; declared {
			u.Quotas = l.Quotas
			c.Users[l.User] = u
		}
	}
	return c
}
