package access

import (
	"slices"
	"strings"
)

// Permissions holds a user's permissions as declared in the stack file. A trailing * in a name makes it a prefix.
type Permissions struct {
	// Write and Read list the topics that the user can produce to and consume from. Groups lists the consumer
	// groups that the user can join.
	Write, Read, Groups []string
	// Transactions lists the transactional IDs that the user can produce with.
	Transactions []string
	// Streams lists the IDs of the Kafka Streams applications that the user runs.
	Streams []string
	Rules   []Rules
}

// Rules allows or denies arbitrary operations on resources, for cases that the shorthand fields of [Rights] do
// not cover.
type Rules struct {
	Allow, Deny                      []string
	Topics, Groups, TransactionalIDs []string
	// Cluster applies the rules to the cluster resource.
	Cluster bool
	// Hosts restricts the rules to these addresses or networks. If it is empty, they apply to all hosts.
	Hosts []string
}

// ACLs returns the sorted ACLs that grant these permissions.
func (r Permissions) ACLs() []ACL {
	var all []ACL
	for _, granted := range []struct {
		resource, operation string
		names               []string
	}{{Topic, Write, r.Write}, {Topic, Read, r.Read}, {Group, Read, r.Groups}, {TransactionalID, Write, r.Transactions}} {
		for _, name := range granted.names {
			all = append(all, newACL(granted.resource, name, granted.operation, false, Anywhere))
		}
	}
	for _, id := range r.Streams {
		r.Rules = slices.Concat(r.Rules, streamsRules(id))
	}
	for _, rules := range r.Rules {
		all = append(all, rules.acls()...)
	}
	slices.SortFunc(all, Compare)
	return slices.Compact(all)
}

func (r Rules) acls() (all []ACL) {
	hosts := r.Hosts
	if len(hosts) == 0 {
		hosts = []string{Anywhere}
	}
	each := func(resource, name string) {
		for _, host := range hosts {
			host = Host(host)
			for _, operation := range r.Allow {
				all = append(all, newACL(resource, name, operation, false, host))
			}
			for _, operation := range r.Deny {
				all = append(all, newACL(resource, name, operation, true, host))
			}
		}
	}
	for resource, names := range map[string][]string{Topic: r.Topics, Group: r.Groups, TransactionalID: r.TransactionalIDs} {
		for _, name := range names {
			each(resource, name)
		}
	}
	if r.Cluster {
		each(Cluster, ClusterName)
	}
	return all
}

// newACL returns an ACL for a name pattern. Kafka treats the literal name * as a wildcard.
func newACL(resource, pattern, operation string, deny bool, host string) ACL {
	name, prefix := strings.CutSuffix(pattern, "*")
	if name == "" {
		name, prefix = pattern, false
	}
	return ACL{Resource: resource, Name: name, Prefix: prefix, Operation: operation, Deny: deny, Host: host}
}

// PermissionsOf converts ACLs back to the permissions that a user would declare for them.
func PermissionsOf(acls []ACL) Permissions {
	var r Permissions
	for _, a := range acls {
		list := map[[2]string]*[]string{
			{Topic, Write}: &r.Write, {Topic, Read}: &r.Read, {Group, Read}: &r.Groups,
		}[[2]string{a.Resource, a.Operation}]
		if list != nil && !a.Deny && a.Host == Anywhere {
			*list = append(*list, a.Pattern())
		} else {
			r.Rules = append(r.Rules, rulesOf(a))
		}
	}
	return r
}

func rulesOf(a ACL) Rules {
	r := Rules{Cluster: a.Resource == Cluster}
	if a.Deny {
		r.Deny = []string{a.Operation}
	} else {
		r.Allow = []string{a.Operation}
	}
	if a.Host != Anywhere {
		r.Hosts = []string{a.Host}
	}
	switch a.Resource {
	case Topic:
		r.Topics = []string{a.Pattern()}
	case Group:
		r.Groups = []string{a.Pattern()}
	case TransactionalID:
		r.TransactionalIDs = []string{a.Pattern()}
	}
	return r
}

// Batch is a set of ACLs that are created or deleted in one request.
type Batch struct {
	Delete bool
	ACLs   []ACL
}

// Plan returns the batches that replace a user's previously declared ACLs with the currently declared ones.
// current holds the user's ACLs in the cluster; any that were never declared are kept.
//
// Deny ACLs are created first and deleted last. As a result, between batches the user keeps every permission
// that is in both the old and new sets, and gains none that is in neither.
func Plan(current, before, declared []ACL) []Batch {
	missing := func(a ACL) bool { return slices.Contains(declared, a) && !slices.Contains(current, a) }
	dropped := func(a ACL) bool {
		return slices.Contains(current, a) && slices.Contains(before, a) && !slices.Contains(declared, a)
	}
	return slices.DeleteFunc([]Batch{
		{ACLs: selectACLs(declared, missing, true)},
		{ACLs: selectACLs(declared, missing, false)},
		{Delete: true, ACLs: selectACLs(current, dropped, false)},
		{Delete: true, ACLs: selectACLs(current, dropped, true)},
	}, func(b Batch) bool { return len(b.ACLs) == 0 })
}

// Removal returns the batches that delete all of a user's ACLs. That includes undeclared ACLs, which would let
// an open connection keep working.
func Removal(current []ACL) []Batch { return Plan(current, current, nil) }

// selectACLs returns the sorted, deduplicated ACLs that satisfy match and whose Deny field equals deny.
func selectACLs(all []ACL, match func(ACL) bool, deny bool) []ACL {
	var found []ACL
	for _, a := range all {
		if a.Deny == deny && match(a) {
			found = append(found, a)
		}
	}
	slices.SortFunc(found, Compare)
	return slices.Compact(found)
}

// Undeclared returns the rules that are not declared, preserving their order. declared holds the ACLs of each
// principal.
func Undeclared(current []Rule, declared map[string][]ACL) []Rule {
	return slices.DeleteFunc(slices.Clone(current), func(r Rule) bool { return slices.Contains(declared[r.Principal], r.ACL) })
}
