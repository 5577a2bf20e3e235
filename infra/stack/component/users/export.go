package users

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/message/phrase"
)

// Found holds the users of a running cluster.
type Found struct {
	Rules []access.Rule
	// Passwords maps usernames to their SCRAM mechanisms.
	Passwords map[string][]string
	Quotas    []access.Limits
}

// Undeclared returns declarations for the users that are not among the known ones, and for whose names in Kafka
// selected returns true. notes describes the ACLs that cannot be declared, and what applying the users would change.
func Undeclared(c config.Config, known []inventory.User, found Found, selected func(name string) bool) (_ map[string]config.User, notes []string) {
	if !secured(c) {
		return nil, nil
	}
	e := export{config: c, declared: map[string][]access.ACL{}}
	for _, u := range known {
		e.declared[access.Principal(u.KafkaName())] = u.ACLs
	}
	var rules []access.Rule
	skipped := map[[2]string]int{}
	for _, r := range access.Undeclared(found.Rules, e.declared) {
		if name, _ := access.ParsePrincipal(r.Principal); !selected(name) {
			continue
		}
		switch reason := e.obstacle(r.Principal); {
		case reason != "":
			skipped[[2]string{r.Principal, reason}]++
		case !declarable(r.ACL):
			skipped[[2]string{r.Principal, "a stack file cannot express the resource, operation or host"}]++
		default:
			rules = append(rules, r)
		}
	}
	for at, n := range skipped {
		notes = append(notes, fmt.Sprintf("skipped %s of %q, because %s", phrase.Count(n, "ACL"), at[0], at[1]))
	}
	slices.Sort(notes)
	passwords := maps.Clone(found.Passwords)
	maps.DeleteFunc(passwords, func(name string, _ []string) bool { return !selected(name) || e.obstacle(access.Principal(name)) != "" })
	with := WithQuotas(With(c, rules, passwords), found.Quotas)
	with.Users = renamed(with.Users, c.Users)
	for name, u := range with.Users { // the exporters would restart to watch another user
		u.Unmonitored = u.Authentication == access.MTLS && c.Monitoring != nil
		with.Users[name] = u
	}
	return with.Users, append(notes, pendingChanges(with, found)...)
}

// export decides which principals can be declared.
type export struct {
	config config.Config
	// declared holds the ACLs of each principal that is already declared or implied.
	declared map[string][]access.ACL
}

// obstacle returns the reason why a principal cannot be added as a user, or "".
func (e export) obstacle(principal string) string {
	name, isUser := access.ParsePrincipal(principal)
	subject, oauth := access.ParseOAuthName(name)
	security := e.config.Kafka.Security
	superUsers := strings.Split(e.config.Kafka.Config["super.users"], ";")
	switch _, declared := e.declared[principal]; {
	case declared:
		return "the user is already declared; add them to its entry"
	case slices.ContainsFunc(superUsers, func(super string) bool { return strings.TrimSpace(super) == principal }):
		return "it is a super user"
	case isUser && oauth && security != nil && security.OAuth != nil && subject != "" && access.ValidateSubject(subject) == nil:
		return ""
	case !isUser || access.ValidateName(name) != nil:
		return "it is not a valid name for a declared user"
	case e.config.Users[name].Authentication == access.OAuth:
		return "a declared OAuth user has that name"
	}
	return ""
}

// declarable reports whether a declaration yields exactly this ACL. A literal name that ends in * would become a prefix.
func declarable(a access.ACL) bool {
	p := access.PermissionsOf([]access.ACL{a})
	return len(access.Validate(p, nil, true)) == 0 && slices.Equal(p.ACLs(), []access.ACL{a})
}

// renamed gives a free name to each OAuth user whose name is taken. Its subject identifies it.
func renamed(found, taken map[string]config.User) map[string]config.User {
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if _, clash := taken[name]; !clash {
			continue
		}
		u, all := found[name], maps.Clone(taken)
		if maps.Copy(all, found); u.Subject == "" {
			u.Subject = name
		}
		delete(found, name)
		found[nameFor(u.Subject, all)] = u
	}
	return found
}

// pendingChanges describes the deny ACLs, quotas and passwords that ops up would add to the users of c.
func pendingChanges(c config.Config, found Found) (notes []string) {
	exists := map[access.Rule]bool{}
	for _, r := range found.Rules {
		exists[r] = true
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		u := describe(c, name)
		missing := slices.DeleteFunc(u.ACLs, func(a access.ACL) bool {
			return exists[access.Rule{Principal: access.Principal(u.KafkaName()), ACL: a}]
		})
		if len(missing) > 0 {
			notes = append(notes, fmt.Sprintf("`ops up` will add %s to user %s, to keep its wildcards away from weir's own topics and groups", phrase.Count(len(missing), "deny ACL"), name))
		}
		if len(effectiveQuotas(c, name)) > len(c.Users[name].Quotas) {
			notes = append(notes, "`ops up` will apply defaultQuotas to user "+name)
		}
		if u.Password && len(found.Passwords[name]) == 1 {
			notes = append(notes, fmt.Sprintf("`ops up` will add a second password to user %[1]s, unless you first store the current one with `ops secret set %[2]s%[1]s`", name, config.KeyPassword))
		}
	}
	return notes
}
