package users

import (
	"slices"
	"testing"

	"weir/provision/kafka/access"
)

// ops drift compares the cluster with the inventory, so the provider must have no ACL to add.
func TestJobUser_IncludesDenyACLsOfWildcard(t *testing.T) {
	u := jobUser("backup-main", access.Permissions{Read: []string{"*"}})
	if added := access.Denials(u.Name, u.ACLs); len(added) > 0 || !slices.ContainsFunc(u.ACLs, func(a access.ACL) bool { return a.Deny }) {
		t.Errorf("got %v, to which the provider adds %v", u.ACLs, added)
	}
}
