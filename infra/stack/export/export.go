// Package export declares the topics and users that a running cluster has.
package export

import (
	"slices"
	"strings"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component/topics"
	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/infra/stack/survey"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
)

// Existing holds the topics and users of a running cluster.
type Existing struct {
	// Topics omits the internal topics.
	Topics []kafka.Topic
	// Groups holds the IDs of the cluster's groups, which identify the internal topics of Kafka Streams applications.
	Groups []string
	Rules  []access.Rule
	// Passwords maps usernames to their SCRAM mechanisms.
	Passwords map[string][]string
	Quotas    []access.Limits
}

// File is an included file that declares existing topics and users.
type File struct {
	// Text is the content of the file. It is nil if the file would be empty.
	Text          []byte
	Topics, Users int
	// Notes describes the topics and ACLs that cannot be declared, and anything that applying the file would change.
	Notes []string
}

// Undeclared declares the existing topics and users that a parsed config neither declares nor implies. If there are
// prefixes, their names must start with one of them. c.Kafka must not be nil.
func Undeclared(c config.Config, found Existing, prefixes ...string) (e File, err error) {
	selected := func(name string) bool {
		return len(prefixes) == 0 ||
			slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	}
	var d config.Declarations
	existing := users.Found{Rules: found.Rules, Passwords: found.Passwords, Quotas: found.Quotas}
	d.Users, e.Notes = users.Undeclared(c, catalog.Inventory(c, c.Root).Users, existing, selected)
	for _, t := range topics.Undeclared(c, found.Topics) {
		switch {
		case !selected(t.Name):
		case kafka.Topic{Config: t.Config}.Restoring():
			e.Notes = append(e.Notes, "skipped topic "+t.Name+", because it has the temporary settings of an unfinished restore")
		default:
			d.Topics = append(d.Topics, t)
		}
	}
	var notes []string
	ids := slices.Concat(found.Groups, users.ApplicationIDs(c), users.ApplicationIDs(config.Config{Users: d.Users}))
	d.Topics, notes = topics.WithoutStreams(c, d.Topics, ids)
	e.Notes = append(e.Notes, notes...)
	if e.Topics, e.Users = len(d.Topics), len(d.Users); e.Topics+e.Users > 0 {
		e.Text, err = stackfile.IncludedFile(d)
	}
	return e, err
}

// Simplify removes the internal topics of Kafka Streams applications from a recovered config, and moves the quotas that
// its users share to defaultQuotas. Call it after adding the topics, users and quotas. groups holds the IDs of the
// cluster's groups.
func Simplify(r *survey.Recovered, groups []string) {
	c := users.WithDefaultQuotas(r.Config)
	if len(c.DefaultQuotas) > 0 {
		r.Notes = append(r.Notes,
			"defaultQuotas was inferred from the quotas that the users share; it also applies to the users that you add")
	}
	var notes []string
	c.Topics, notes = topics.WithoutStreams(c, c.Topics, slices.Concat(groups, users.ApplicationIDs(c)))
	r.Config, r.Notes = c, append(r.Notes, notes...)
}
