package access

import (
	"net/netip"
	"slices"
	"strings"
)

// Authorize evaluates a user's ACLs as Kafka's authorizers do. request has a literal name and a client's address.
// Both results are false if no ACL matches.
func Authorize(acls []ACL, request ACL) (allowed, denied bool) {
	for _, a := range acls {
		if a.matches(request) {
			allowed, denied = allowed || !a.Deny, denied || a.Deny
		}
	}
	return allowed && !denied, denied
}

func (a ACL) matches(request ACL) bool {
	named := a.Name == request.Name || a.Prefix && strings.HasPrefix(request.Name, a.Name) || !a.Prefix && a.Name == "*"
	return a.Resource == request.Resource && named && a.coversOperation(request.Operation) && a.coversHost(request.Host)
}

// coversOperation includes the operations that an allow ACL implies.
func (a ACL) coversOperation(operation string) bool {
	implied := operation == Describe && slices.Contains([]string{Read, Write, "Delete", "Alter"}, a.Operation) ||
		operation == "DescribeConfigs" && a.Operation == "AlterConfigs"
	return a.Operation == operation || a.Operation == "All" || implied && !a.Deny
}

func (a ACL) coversHost(host string) bool {
	network, _ := netip.ParsePrefix(a.Host) // the zero values contain and match nothing
	address, _ := netip.ParseAddr(host)
	return a.Host == Anywhere || a.Host == host || network.Contains(address)
}

// Reserved reports whether a request uses one of weir's own resources in a way that no wildcard allows.
func Reserved(request ACL) bool {
	_, denied := Authorize(Denials("", []ACL{newACL(request.Resource, "*", "All", false, Anywhere)}), request)
	return denied
}
