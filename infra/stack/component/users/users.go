// Package users is the component for the users section of the stack file, and for the users of jobs.
package users

import (
	"cmp"
	"maps"
	"slices"

	"weir/infra/stack/component"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka/access"
)

// Component is the descriptor of the users section.
type Component struct{ jobs jobs.Component }

// New returns the component that manages the declared users and the users of the given jobs.
func New(of jobs.Component) Component { return Component{of} }

// Settings returns nothing, because the component has no pass-through settings.
func (Component) Settings(config.Config) map[string]component.Settings { return nil }

// Describe adds the users and their ACLs to the inventory.
func (comp Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.Users = append(comp.grants(c), inv.Users...) // servers have added their own
	inv.ExternalUsers = c.ExternalUsers
}

// States returns nothing, because users have no files or services on the machines.
func (Component) States(config.Config) ([]component.States, error) { return nil, nil }

// Resources returns the function that declares the users.
func (comp Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"User": comp.declareUsers}
}

// secured reports whether the brokers enforce ACLs.
func secured(c config.Config) bool {
	return c.Kafka != nil && (c.Kafka.Security != nil || authorizes(c))
}

// authorizes reports whether a cluster with custom listeners enforces ACLs. weir does not manage passwords in
// such a cluster.
func authorizes(c config.Config) bool {
	return c.Kafka != nil && len(c.Kafka.Listeners) > 0 && c.Kafka.Config["authorizer.class.name"] != ""
}

func accessRights(u config.User) access.Permissions {
	r := access.Permissions{Write: u.Write, Read: u.Read, Groups: u.Groups, Streams: u.Streams}
	for _, a := range u.ACLs {
		r.Rules = append(r.Rules, access.Rules(a))
	}
	return r
}

// describe returns a declared user in its inventory form.
func describe(c config.Config, name string) inventory.User {
	declared := c.Users[name]
	u := inventory.User{Name: name, ACLs: accessRights(declared).ACLs()}
	switch declared.Authentication {
	case access.MTLS:
		u.Authentication = access.MTLS
	case access.OAuth:
		u.Authentication, u.Subject = access.OAuth, cmp.Or(declared.Subject, name)
	default:
		u.Password = !authorizes(c)
	}
	u.ACLs = access.WithDenials(u.KafkaName(), u.ACLs, mirrorTopics(c)...)
	return u
}

// mirrorTopics returns the topics from which the declared mirrors translate the offsets of consumer groups.
func mirrorTopics(c config.Config) (topics []string) {
	for _, m := range c.ConnectorSet().Mirrors {
		topics = append(topics, m.SyncsTopic(), m.CheckpointsTopic())
	}
	return topics
}

// grants returns the principals of a secured cluster with their ACLs: the declared users and the jobs' users.
func (comp Component) grants(c config.Config) (all []inventory.User) {
	if !secured(c) {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		all = append(all, describe(c, name))
	}
	if authorizes(c) { // jobs authenticate with the brokers' credentials
		return all
	}
	for i, j := range c.Jobs {
		all = append(all, jobUser(j.Name, jobs.Permissions(c, i)))
	}
	for _, implied := range comp.jobs.Implied(c) {
		all = append(all, jobUser(implied.Job.Name, implied.Permissions))
	}
	return all
}

// jobUser includes the deny ACLs that the provider adds for a wildcard, because they would otherwise count as undeclared.
func jobUser(name string, p access.Permissions) inventory.User {
	return inventory.User{Name: job.User(name), ACLs: access.WithDenials(job.User(name), p.ACLs())}
}
