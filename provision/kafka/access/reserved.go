package access

import (
	"slices"
	"strings"
)

// WorkersUser is the user that Connect workers authenticate as.
const WorkersUser = jobPrefix + "connect"

// MirrorTopics matches the topics in which mirrors record their sources and progress.
const MirrorTopics = "__weir_mirror*"

// reservation is a resource that weir depends on. A trailing * makes its pattern a prefix.
type reservation struct {
	resource, pattern string
	// workers is true if the Connect workers use the resource.
	workers bool
	// confidential is true for a topic whose records can contain secrets.
	confidential bool
}

// reservations repeats names from packages that import this one. A test compares them.
var reservations = []reservation{
	{resource: Topic, pattern: CertificatesTopic},
	{resource: Topic, pattern: "__weir-receipt-*"},
	{resource: Topic, pattern: "weir-verify"},
	{resource: Topic, pattern: MirrorTopics, workers: true},
	{resource: Topic, pattern: "weir-connect-configs", workers: true, confidential: true},
	{resource: Topic, pattern: "weir-connect-offsets", workers: true},
	{resource: Topic, pattern: "weir-connect-status", workers: true, confidential: true}, // stack traces quote settings
	{resource: Group, pattern: "weir-verify-*"},
	{resource: Group, pattern: "weir-connect", workers: true},
	{resource: TransactionalID, pattern: "connect-cluster-weir-connect", workers: true},
	{resource: TransactionalID, pattern: "weir-connect-*", workers: true},
	{resource: TransactionalID, pattern: "weir-popularity/*"},
	{resource: TransactionalID, pattern: "weir-producer/*"},
}

// operations returns the operations that a wildcard must not allow on the resource.
func (r reservation) operations() []string {
	switch r.resource {
	case Group: // Read allows joining the group and committing its offsets
		return []string{Read, "Delete", "AlterConfigs"}
	case TransactionalID:
		return []string{Write}
	}
	changes := []string{Write, "Create", "Delete", "Alter", "AlterConfigs"}
	if r.confidential {
		return append(changes, Read)
	}
	return changes
}

// denials returns the deny ACLs that keep the wildcards and shorter prefixes in acls away from the resource. A deny ACL
// overrides every allow ACL, so an operation that acls allows on the resource by name is not denied.
func (r reservation) denials(acls []ACL) (all []ACL) {
	own := newACL(r.resource, r.pattern, "", true, Anywhere)
	names := func(a ACL) bool {
		return own.Prefix && strings.HasPrefix(a.Name, own.Name) || !a.Prefix && a.Name == own.Name
	}
	covers := func(a ACL) bool { return a.Prefix && strings.HasPrefix(own.Name, a.Name) || !a.Prefix && a.Name == "*" }
	for _, own.Operation = range r.operations() {
		allowing := slices.DeleteFunc(slices.Clone(acls), func(a ACL) bool { return !a.allows(r.resource, own.Operation) })
		if slices.ContainsFunc(allowing, covers) && !slices.ContainsFunc(allowing, names) {
			all = append(all, own)
		}
	}
	// A consumer that subscribes by pattern fails if it can list a topic that it cannot read.
	unreadable := r.confidential && slices.ContainsFunc(all, func(a ACL) bool { return a.Operation == Read })
	if unreadable && !slices.ContainsFunc(acls, func(a ACL) bool { return !a.Deny && a.Resource == Topic && names(a) }) {
		own.Operation = Describe
		all = append(all, own)
	}
	return all
}

// allows reports whether the ACL allows an operation on some resource of the given type.
func (a ACL) allows(resource, operation string) bool {
	return !a.Deny && a.Resource == resource && (a.Operation == operation || a.Operation == "All")
}

// Denials returns the deny ACLs that keep a user's wildcards and prefixes away from weir's own topics, groups and
// transactional IDs, and from mirrorTopics, which are MirrorMaker's internal topics. It omits any that acls contains.
//
// They are specific to the user, because a deny ACL for User:* would allow no exceptions, and an authorizer of weir's own
// would restart the brokers. A user with ClusterAction gets none: it has a broker's privileges, and in a cluster with custom
// listeners, ops and the workers may authenticate as that user.
func Denials(user string, acls []ACL, mirrorTopics ...string) (all []ACL) {
	if slices.ContainsFunc(acls, func(a ACL) bool { return a.allows(Cluster, "ClusterAction") }) {
		return nil
	}
	reserved := slices.Clone(reservations)
	for _, topic := range mirrorTopics {
		reserved = append(reserved, reservation{resource: Topic, pattern: topic, workers: true})
	}
	for _, r := range reserved {
		if !r.workers || user != WorkersUser {
			all = append(all, r.denials(acls)...)
		}
	}
	slices.SortFunc(all, Compare)
	return slices.DeleteFunc(all, func(a ACL) bool { return slices.Contains(acls, a) })
}

// WithDenials returns acls and their [Denials], sorted.
func WithDenials(user string, acls []ACL, mirrorTopics ...string) []ACL {
	return slices.SortedFunc(slices.Values(slices.Concat(acls, Denials(user, acls, mirrorTopics...))), Compare)
}

// WithoutDenials removes the ACLs that [WithDenials] would add.
func WithoutDenials(user string, acls []ACL, mirrorTopics ...string) []ACL {
	implied := Denials(user, slices.DeleteFunc(slices.Clone(acls), func(a ACL) bool { return a.Deny }), mirrorTopics...)
	return slices.DeleteFunc(slices.Clone(acls), func(a ACL) bool { return slices.Contains(implied, a) })
}
