package access

import (
	"slices"
	"strings"
)

// Rights say what a user may do, as people declare it: a last * in a name is a prefix.
type Rights struct {
	// Write, Read and Groups have the topics to write and read, and the consumer groups to read in.
	Write, Read, Groups []string
	// Transactions has the transactional ids to write with.
	Transactions []string
	Rules        []Rules
}

// Rules allow or deny operations on resources; for what [Rights] have no word for.
type Rules struct {
	Allow, Deny                      []string
	Topics, Groups, TransactionalIDs []string
	// Cluster has the rules count for the cluster itself.
	Cluster bool
	// Hosts are the addresses or networks from which they count; all where there are none.
	Hosts []string
}

// ACLs returns the rules that give a user these rights, in order.
func (r Rights) ACLs() []ACL {
	var all []ACL
	for _, granted := range []struct {
		resource, operation string
		names               []string
	}{{Topic, Write, r.Write}, {Topic, Read, r.Read}, {Group, Read, r.Groups}, {TransactionalID, Write, r.Transactions}} {
		for _, name := range granted.names {
			all = append(all, newACL(granted.resource, name, granted.operation, false, Anywhere))
		}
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

// on returns a rule for the names of a pattern. Kafka takes the literal name * for all names.
func newACL(resource, pattern, operation string, deny bool, host string) ACL {
	name, prefix := strings.CutSuffix(pattern, "*")
	if name == "" {
		name, prefix = pattern, false
	}
	return ACL{Resource: resource, Name: name, Prefix: prefix, Operation: operation, Deny: deny, Host: host}
}

// RightsOf returns the rights that give a user these rules, as a person would declare them.
func RightsOf(acls []ACL) Rights {
	var r Rights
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

// Batch is a change of rules that the cluster makes by one request.
type Batch struct {
	Delete bool
	ACLs   []ACL
}

// Plan returns the batches that give a user the declared rules in place of those declared before.
// there are the user's rules in the cluster. Undeclared ones stay.
//
// Between batches, the user has no right that is neither an old nor a new one, and keeps all rights that are
// both: rules that deny are made first and deleted last.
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

// Removal returns the batches that take all rules from a user, also those that nobody declared: with
// them, an open connection would go on.
func Removal(current []ACL) []Batch { return Plan(current, current, nil) }

// those returns the rules that are chosen and deny, or that are chosen and allow, each once and in order.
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

// Undeclared returns the rules that nobody declared, in order. declared has the rules of each principal.
func Undeclared(current []Rule, declared map[string][]ACL) []Rule {
	return slices.DeleteFunc(slices.Clone(current), func(r Rule) bool { return slices.Contains(declared[r.Principal], r.ACL) })
}
