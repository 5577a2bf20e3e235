package users

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/problem"
)

// Validate validates the users. The rules for names and permissions are in package access.
func (Component) Validate(c *validate.Checker) {
	validateDefaultQuotas(c)
	for _, p := range access.ValidateUserPatterns("externalUsers", c.Config.ExternalUsers) {
		c.Add(p.Path, "%s", p.Message)
	}
	if len(c.Config.Users) > 0 && !secured(*c.Config) {
		first := config.JoinPath("users", slices.Min(slices.Collect(maps.Keys(c.Config.Users))))
		c.Add(c.SectionOrEntry("users", first), "requires a secured cluster, but this cluster does not enforce ACLs; %s", enableAuthHint(c))
		return
	}
	for _, name := range slices.Sorted(maps.Keys(c.Config.Users)) {
		path, u := config.JoinPath("users", name), c.Config.Users[name]
		if err := access.ValidateName(name); err != nil {
			c.Add(path, "%v", err)
		}
		validateAuthentication(c, name)
		networks := kafka.VersionOrDefault(c.Config.Kafka.Version).Features.Has(kafka.HostNetworks)
		for _, p := range access.Validate(accessRights(u), u.Quotas, networks) {
			c.Add(path+"."+p.Path, "%s", p.Message)
		}
	}
	validateApplications(c)
	for _, name := range slices.Sorted(maps.Keys(c.Config.Passwords)) {
		if _, declared := c.Config.Users[name]; !declared {
			advice := "declare the user, or remove weir:" + config.KeyPassword + name + " from the stack file"
			if near := problem.Nearest(name, slices.Collect(maps.Keys(c.Config.Users))); near != "" {
				advice = "did you mean " + near + "?"
			}
			c.Add("users", "user %s is not declared, but the secret %s%s is set; %s", name, config.KeyPassword, name, advice)
		}
	}
}

// validateAuthentication validates the authentication method of a user, and the keys that depend on it.
func validateAuthentication(c *validate.Checker, name string) {
	path, u := config.JoinPath("users", name), c.Config.Users[name]
	method := cmp.Or(u.Authentication, access.SCRAM)
	switch err := access.ValidateMethod(method); {
	case err != nil:
		c.Add(path+".authentication", "%v", err)
	case u.Authentication != "" && authorizes(*c.Config):
		c.Add(path+".authentication", "requires kafka.security; remove it, because weir manages no credentials for a cluster with kafka.listeners")
	case method != access.SCRAM && c.Config.Passwords[name].Set():
		c.Add(path+".authentication", "a user with %s has no password; remove weir:%s%s from the stack file", method, config.KeyPassword, name)
	case method == access.OAuth:
		validateOAuth(c, name)
	case u.Subject != "":
		c.Add(path+".subject", "requires authentication: oauth")
	}
}

func validateOAuth(c *validate.Checker, name string) {
	path, u := config.JoinPath("users", name), describe(*c.Config, name)
	if c.Config.Kafka.Security.OAuth == nil {
		c.Add(path+".authentication", "oauth requires kafka.security.oauth; declare the identity provider there (docs/listeners.md#oauth)")
	}
	if err := access.ValidateSubject(u.Subject); err != nil {
		c.Add(path+".subject", "%v", err)
	}
	for _, other := range slices.Sorted(maps.Keys(c.Config.Users)) {
		if other < name && describe(*c.Config, other).Subject == u.Subject {
			c.Add(path+".subject", "user %s%s has the same subject, %q; merge their permissions into one user", other, c.InFile(config.JoinPath("users", other)), u.Subject)
		}
	}
}

// enableAuthHint returns advice on how to enable authorization for this cluster.
func enableAuthHint(c *validate.Checker) string {
	switch {
	case c.Config.ZooKeeper != nil:
		return "remove users until the cluster has been migrated from ZooKeeper to KRaft (docs/upgrades.md) and secured"
	case c.Config.Kafka != nil && len(c.Config.Kafka.Listeners) > 0:
		return "set authorizer.class.name in kafka.config"
	}
	return "add kafka.tls: {} and kafka.security: {}"
}

// Warn warns about probable mistakes in the users' permissions.
func (Component) Warn(c config.Config, w *component.Warnings) {
	w.Permissions = slices.Concat(w.Permissions, topicTypoWarnings(c), coveredTopicWarnings(c))
}

// topicTypoWarnings warns about permissions on undeclared topics whose names are close to a declared one.
func topicTypoWarnings(c config.Config) (warnings problem.List) {
	var topics []string
	declared := map[string]bool{}
	for _, t := range c.Topics {
		topics, declared[t.Name] = append(topics, t.Name), true
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		for key, list := range map[string][]string{"read": c.Users[name].Read, "write": c.Users[name].Write} {
			for i, topic := range list {
				if declared[topic] || strings.HasSuffix(topic, "*") {
					continue
				}
				if near := problem.Nearest(topic, topics); near != "" {
					warnings.Add(fmt.Sprintf("%s.%s[%d]", config.JoinPath("users", name), key, i), "topic %q is not listed under topics; did you mean %s?", topic, near)
				}
			}
		}
	}
	return warnings
}
