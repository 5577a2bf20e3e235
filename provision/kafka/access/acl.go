// Package access plans changes to the ACLs, quotas and SCRAM passwords of Kafka users.
//
// This package is not part of weir's public API.
package access

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// ACL is a Kafka access control entry without its principal. It allows or denies one operation on a resource.
type ACL struct {
	// Resource is the resource type, such as topic.
	Resource string `json:"resource"`
	Name     string `json:"name"`
	// Prefix makes the ACL apply to every resource whose name starts with Name.
	Prefix bool `json:"prefix,omitempty"`
	// Operation is the name of the Kafka operation, such as Write.
	Operation string `json:"operation"`
	Deny      bool   `json:"deny,omitempty"`
	// Host is the client address or network that the ACL applies to, normalized by [Host]. The value * matches
	// all hosts.
	Host string `json:"host"`
}

// Rule is an ACL together with its principal, such as User:shop.
type Rule struct {
	Principal string `json:"principal"`
	ACL
}

// Anywhere is the wildcard host, which matches all addresses.
const Anywhere = "*"

// ACL resource types.
const (
	Topic           = "topic"
	Group           = "group"
	Cluster         = "cluster"
	TransactionalID = "transactionalId"
)

// ClusterName is the name of the only resource of type Cluster.
const ClusterName = "kafka-cluster"

// Commonly granted operations.
const (
	Read     = "Read"
	Write    = "Write"
	Describe = "Describe"
)

// The index of each name in these lists is its Kafka protocol code (ResourceType.java and AclOperation.java in
// 4.4).
var (
	resources  = []string{"", "", Topic, Group, Cluster, TransactionalID, "delegationToken", "user"}
	operations = []string{
		"", "", "All", Read, Write, "Create", "Delete", "Alter", Describe, "ClusterAction", "DescribeConfigs", "AlterConfigs",
		"IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit",
	}
)

// Operations returns the names of all operations.
func Operations() []string { return slices.Clone(operations[2:]) }

// ResourceCode returns the Kafka protocol code of a resource type. OperationCode does the same for an
// operation, and ResourceOf and OperationOf are their inverses. An unknown code is named by its number, so that
// ACLs from newer Kafka versions can still be listed and deleted.
func ResourceCode(name string) int  { return code(resources, name) }
func OperationCode(name string) int { return code(operations, name) } // See ResourceCode.
func ResourceOf(code int) string    { return nameOf(resources, code) }
func OperationOf(code int) string   { return nameOf(operations, code) } // See ResourceCode.

func code(names []string, name string) int {
	if i := slices.Index(names, name); i > 0 {
		return i
	}
	var n int
	_, _ = fmt.Sscanf(name, "#%d", &n) // on failure n stays 0, Kafka's code for UNKNOWN
	return n
}

func nameOf(names []string, code int) string {
	if code >= 0 && code < len(names) && names[code] != "" {
		return names[code]
	}
	return fmt.Sprintf("#%d", code)
}

// Pattern returns the resource name as users write it, with a trailing * for a prefixed ACL.
func (a ACL) Pattern() string {
	if a.Prefix {
		return a.Name + "*"
	}
	return a.Name
}

// String describes the ACL, for example "Write on topic orders" or "deny Read on topic prices.*".
func (a ACL) String() string {
	var text strings.Builder
	if a.Deny {
		text.WriteString("deny ")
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

// Compare orders ACLs by resource, then by operation, permission and host.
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

// Principal returns the Kafka principal for a username.
func Principal(user string) string { return principal + user }

// ParsePrincipal returns the username in a principal, and whether it is a User principal.
func ParsePrincipal(text string) (user string, ok bool) { return strings.CutPrefix(text, principal) }

const principal = "User:"

// Host normalizes an IP address or CIDR range for use in an ACL, and returns any other string unchanged.
// Brokers compare client addresses as strings in Java's format (InetAddress.getHostAddress), such as
// fd00:63:0:0:0:0:0:1, and 10.0.0.7 for ::ffff:10.0.0.7. A CIDR range may have any form (KIP-1276) and is
// normalized to the one in the Kafka documentation, such as 2001:db8::/32.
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

// IsNetwork reports whether the ACL's host is a CIDR range.
func (a ACL) IsNetwork() bool { return strings.Contains(a.Host, "/") }

// ValidateHost returns an error if a declared host is invalid. networks is true if the Kafka version supports
// CIDR ranges.
func ValidateHost(host string, networks bool) error {
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}
	_, err := netip.ParsePrefix(host)
	switch {
	case err != nil:
		return fmt.Errorf("%q is not an IP address or a CIDR range such as 10.0.0.0/24; Kafka ACLs do not support host names", host)
	case !networks:
		return fmt.Errorf("%q is a CIDR range, which requires Kafka 4.4 or later; list individual addresses, or upgrade Kafka first", host)
	}
	return nil
}
