// Package access plans who may do what in a Kafka cluster: the rights, quotas and passwords of users.
package access

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// ACL is one rule of Kafka's authorizer: it allows a user an operation, or denies it.
type ACL struct {
	// Resource is a name among Resources, such as Topic.
	Resource string `json:"resource"`
	Name     string `json:"name"`
	// Prefix has the rule count for all names that begin with Name.
	Prefix bool `json:"prefix,omitempty"`
	// Operation is a name among Operations, such as Write.
	Operation string `json:"operation"`
	Deny      bool   `json:"deny,omitempty"`
	// Host is the address or network from which the rule counts, in the form of [Host]; Anywhere for all.
	Host string `json:"host"`
}

// Rule is an ACL with the principal that it is about, such as User:shop.
type Rule struct {
	Principal string `json:"principal"`
	ACL
}

// Anywhere is the host of rules that count for all addresses.
const Anywhere = "*"

// Resources, as rules name them.
const (
	Topic           = "topic"
	Group           = "group"
	Cluster         = "cluster"
	TransactionalID = "transactionalId"
)

// ClusterName is the name of the only resource of the type Cluster.
const ClusterName = "kafka-cluster"

// Operations that weir itself grants.
const (
	Read     = "Read"
	Write    = "Write"
	Describe = "Describe"
)

// Kafka's codes of resources and operations are the places in these lists
// (ResourceType.java and AclOperation.java in 4.4).
var (
	resources  = []string{"", "", Topic, Group, Cluster, TransactionalID, "delegationToken", "user"}
	operations = []string{
		"", "", "All", Read, Write, "Create", "Delete", "Alter", Describe, "ClusterAction", "DescribeConfigs", "AlterConfigs",
		"IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit",
	}
)

// Operations returns the names of all operations.
func Operations() []string { return slices.Clone(operations[2:]) }

// ResourceCode and OperationCode return Kafka's codes; ResourceOf and OperationOf the names of them.
// A code that is not known here has its number for a name, so that newer rules are shown and can be
// deleted.
func ResourceCode(name string) int  { return code(resources, name) }
func OperationCode(name string) int { return code(operations, name) } // See ResourceCode.
func ResourceOf(code int) string    { return nameOf(resources, code) }
func OperationOf(code int) string   { return nameOf(operations, code) } // See ResourceCode.

func code(names []string, name string) int {
	if i := slices.Index(names, name); i > 0 {
		return i
	}
	var n int
	_, _ = fmt.Sscanf(name, "#%d", &n) // 0 is Kafka's code for what is not known
	return n
}

func nameOf(names []string, code int) string {
	if code >= 0 && code < len(names) && names[code] != "" {
		return names[code]
	}
	return fmt.Sprintf("#%d", code)
}

// Pattern returns the names that the rule counts for, as people write them: a last * is a prefix.
func (a ACL) Pattern() string {
	if a.Prefix {
		return a.Name + "*"
	}
	return a.Name
}

// String says what the rule does: "Write on topic orders", "no Read on topic prices.*".
func (a ACL) String() string {
	var text strings.Builder
	if a.Deny {
		text.WriteString("no ")
	}
	text.WriteString(a.Operation + " on " + a.Resource)
	if a.Resource != Cluster {
		text.WriteString(" " + a.Pattern())
	}
	if a.Host != Anywhere {
		text.WriteString(" from " + a.Host)
	}
	return text.String()
}

// Compare orders rules by what they are about.
func Compare(a, b ACL) int {
	return cmp.Or(
		cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Name, b.Name), cmp.Compare(flag(a.Prefix), flag(b.Prefix)),
		cmp.Compare(a.Operation, b.Operation), cmp.Compare(flag(a.Deny), flag(b.Deny)), cmp.Compare(a.Host, b.Host),
	)
}

func flag(b bool) int {
	if b {
		return 1
	}
	return 0
}

// Principal returns the principal of a user, which rules name.
func Principal(user string) string { return principal + user }

// UserIn returns the user whom a principal names.
func ParsePrincipal(text string) (user string, ok bool) { return strings.CutPrefix(text, principal) }

const principal = "User:"

// Host returns an address or a network as rules must name it, and anything else as it is. Brokers compare a
// client's address letter by letter, as Java writes it (InetAddress.getHostAddress): fd00:63:0:0:0:0:0:1, and
// 10.0.0.7 also for ::ffff:10.0.0.7. A network may have any form (KIP-1276), and gets the one of Kafka's documents:
// 2001:db8::/32.
func Host(text string) string {
	if network, err := netip.ParsePrefix(text); err == nil {
		if address := network.Addr(); address.Is4In6() && network.Bits() >= 96 {
			network = netip.PrefixFrom(address.Unmap(), network.Bits()-96)
		}
		return network.Masked().String()
	}
	address, err := netip.ParseAddr(text)
	if err != nil {
		return text
	}
	if address = address.Unmap(); address.Is4() {
		return address.String()
	}
	groups, bytes := make([]string, 8), address.As16()
	for i := range groups {
		groups[i] = fmt.Sprintf("%x", int(bytes[2*i])<<8|int(bytes[2*i+1]))
	}
	text = strings.Join(groups, ":")
	if zone := address.Zone(); zone != "" {
		text += "%" + zone
	}
	return text
}

// IsNetwork says that the rule counts for the addresses of a network.
func (a ACL) IsNetwork() bool { return strings.Contains(a.Host, "/") }

// ValidateHost says what is wrong with a host that somebody declares. networks says that the version of Kafka
// compares networks.
func ValidateHost(host string, networks bool) error {
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}
	_, err := netip.ParsePrefix(host)
	switch {
	case err != nil:
		return fmt.Errorf("%q is not an IP address, nor a network such as 10.0.0.0/24; Kafka compares no names", host)
	case !networks:
		return fmt.Errorf("%q is a network, which Kafka compares since 4.4; write single addresses, or upgrade Kafka first", host)
	}
	return nil
}
