package users

import (
	"fmt"
	"maps"
	"slices"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/kafka/access"
)

// Recover does nothing, because only the running cluster knows its users. See [With].
func (Component) Recover(*survey.Survey) {}

// With returns a copy of the config with the users found in a secured cluster's ACLs and passwords. The
// jobs' users are omitted, because they are implied. If c has kafka.security, a user without a password is declared for
// mTLS or, by its principal, for OAuth. Use WithQuotas to add quotas.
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
	ids := ApplicationIDs(c)
	for name, has := range acls {
		acls[name], ids = access.WithoutDenials(name, has, mirrorTopics(c)...), append(ids, access.Applications(has)...)
	}
	c.Users = nil
	managed := c.Kafka != nil && c.Kafka.Security != nil
	var subjects []string
	for name, has := range acls {
		subject, oauth := access.ParseOAuthName(name)
		switch {
		case managed && oauth && subject != "" && access.ValidateSubject(subject) == nil:
			subjects = append(subjects, subject)
		case access.ValidateName(name) == nil:
			u := withApplications(has, ids)
			if managed && len(passwords[name]) == 0 {
				u.Authentication = access.MTLS
			}
			add(&c, name, u)
		}
	}
	for _, subject := range slices.Sorted(slices.Values(subjects)) {
		name, u := nameFor(subject, c.Users), withApplications(acls[access.OAuthName(subject)], ids)
		if u.Authentication = access.OAuth; name != subject {
			u.Subject = subject
		}
		add(&c, name, u)
	}
	return c
}

func add(c *config.Config, name string, u config.User) {
	if c.Users == nil {
		c.Users = map[string]config.User{}
	}
	c.Users[name] = u
}

func withACLs(acls []access.ACL) config.User {
	r := access.PermissionsOf(acls)
	u := config.User{Write: r.Write, Read: r.Read, Groups: r.Groups}
	for _, rules := range r.Rules {
		u.ACLs = append(u.ACLs, config.ACL(rules))
	}
	return u
}

// nameFor returns an unused name for an OAuth user. The cluster knows only the subject, which need not be a valid name.
func nameFor(subject string, existing map[string]config.User) string {
	name := subject
	for n := 1; ; n++ {
		if _, taken := existing[name]; !taken && access.ValidateName(name) == nil {
			return name
		}
		name = fmt.Sprintf("oauth-%d", n)
	}
}

// WithQuotas returns a copy of the config with the cluster's quotas applied to the users that With found.
func WithQuotas(c config.Config, all []access.Limits) config.Config {
	c.Users = maps.Clone(c.Users)
	for name, u := range c.Users {
		if i := slices.IndexFunc(all, func(l access.Limits) bool { return l.User == describe(c, name).KafkaName() }); i >= 0 {
			u.Quotas = all[i].Quotas
			c.Users[name] = u
		}
	}
	return c
}
