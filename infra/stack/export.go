package stack

import (
	"slices"
	"strings"

	"weir/infra/internal/component/topics"
	"weir/infra/internal/component/users"
	"weir/infra/internal/config"
	"weir/infra/internal/stackfile"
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

// Exported is an included file that declares existing topics and users.
type Exported struct {
	// Text is the content of the file. It is nil if there are no topics and no users.
	Text          []byte
	Topics, Users int
	// Notes describes the topics and ACLs that cannot be declared, and anything that applying the file would change.
	Notes []string
}

// Export declares the existing topics and users that a parsed config neither declares nor implies. If there are prefixes,
// their names must start with one of them. c.Kafka must not be nil.
func (c Config) Export(found Existing, prefixes ...string) (e Exported, err error) {
	selected := func(name string) bool {
		return len(prefixes) == 0 || slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	}
	var d config.Declarations
	d.Users, e.Notes = users.Undeclared(config.Config(c), c.Inventory(c.Root).Users, users.Found{Rules: found.Rules, Passwords: found.Passwords, Quotas: found.Quotas}, selected)
	for _, t := range topics.Undeclared(config.Config(c), found.Topics) {
		switch {
		case !selected(t.Name):
		case kafka.Topic{Config: t.Config}.Restoring():
			e.Notes = append(e.Notes, "skipped topic "+t.Name+", because it has the temporary settings of an unfinished restore")
		default:
			d.Topics = append(d.Topics, t)
		}
	}
	var notes []string
	d.Topics, notes = topics.WithoutStreams(config.Config(c), d.Topics, slices.Concat(found.Groups, users.ApplicationIDs(config.Config(c)), users.ApplicationIDs(config.Config{Users: d.Users})))
	e.Notes = append(e.Notes, notes...)
	if e.Topics, e.Users = len(d.Topics), len(d.Users); e.Topics+e.Users > 0 {
		e.Text, err = stackfile.IncludedFile(d)
	}
	return e, err
}
