package temporary

import (
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/kafka/data/internaltopic"
)

// addFixturesUser adds an administrator, so that a test can prepare and check data without widening the application's ACLs.
func (d *declaration) addFixturesUser() {
	for d.fixtures = "fixtures"; ; d.fixtures += "-test" {
		if _, declared := d.Users[d.fixtures]; !declared {
			d.Users[d.fixtures] = administrator()
			return
		}
	}
}

// addNamedTopics adds the topics that a team's users may use, and that another team would declare.
func (m *model) addNamedTopics(d *declaration) {
	for _, user := range slices.Sorted(maps.Keys(m.Users)) {
		for _, name := range namedTopics(m.Users[user]) {
			collides := func(t config.Topic) bool {
				return strings.ReplaceAll(t.Name, ".", "_") == strings.ReplaceAll(name, ".", "_")
			}
			if !slices.ContainsFunc(d.Topics, collides) {
				d.Topics = append(d.Topics, config.Topic{Name: name})
				m.differs("adds the undeclared topics", name)
			}
		}
	}
}

// namedTopics omits patterns, and the topics that Kafka or the application creates.
func namedTopics(u config.User) []string {
	named := slices.Concat(u.Read, u.Write)
	var created []string
	for _, acl := range u.ACLs {
		if slices.Contains(acl.Allow, "Create") {
			created = append(created, acl.Topics...)
		} else if len(acl.Allow) > 0 {
			named = append(named, acl.Topics...)
		}
	}
	return slices.DeleteFunc(named, func(name string) bool {
		return strings.HasSuffix(name, "*") || internaltopic.Is(name) || slices.Contains(created, name)
	})
}
