package users

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
)

// If the stack's state is lost, clients that use the old password must keep working.
func TestPassword_KeepsExistingPassword(t *testing.T) {
	unreachable, err := cluster.NewAdmin(nil, kafka.VersionOrDefault(kafka.DefaultVersion), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	u := User{Name: "shop", PasswordPort: new(1), Admin: unreachable, Warn: func(string) {}}
	is := access.User{Passwords: []string{access.SCRAM512}}
	if next, mustSet, err := u.password(t.Context(), Stored{}, is); err != nil || !mustSet || next.Mechanism != access.SCRAM256 {
		t.Errorf("with one password: got %+v, %v", next, err)
	}
	if u.passwordProblem(t.Context(), nil, is) == nil {
		t.Error("a mechanism is free, but the next update would set no password")
	}
	is.Passwords = access.Mechanisms()
	if why := u.passwordProblem(t.Context(), nil, is); why != nil {
		t.Errorf("with two passwords, each update would change the user: %s", *why)
	}
	for _, u.Password = range []*string{new("a declared password"), nil} {
		if next, mustSet, err := u.password(t.Context(), Stored{}, is); err != nil || mustSet || next != nil {
			t.Errorf("with two passwords: got %+v, %v, want both to stay", next, err)
		}
	}
	u.Rotates = true
	if _, _, err := u.password(t.Context(), Stored{}, is); !errors.Is(err, access.ErrTwoPasswords) {
		t.Errorf("a rotation with two passwords: got %v", err)
	}
}

func TestPlanRemoval_KeepsUnmanagedACLsInSharedCluster(t *testing.T) {
	acls := access.Permissions{Write: []string{"earlier", "orders"}}.ACLs()
	for shared, want := range map[bool][]string{true: {"right"}, false: {"right", "right", "password"}} {
		u := User{Name: "shop", Shared: shared, Grant: access.User{ACLs: acls}}
		stored := Stored{Grant: u.Owned(access.User{}, access.User{ACLs: acls[:1]})}
		var got []string
		for _, s := range u.PlanRemoval(stored, access.User{ACLs: acls, Passwords: []string{access.SCRAM512}}).Steps() {
			got = append(got, string(s.Kind))
		}
		if !slices.Equal(got, want) {
			t.Errorf("shared %t: removes %q, want %q", shared, got, want)
		}
	}
}

func TestErrTwoPasswords_SuggestsRevokeCommand(t *testing.T) {
	const want = "`ops user password shop --revoke-old=SCRAM-SHA-256` (or =SCRAM-SHA-512), then run `ops up`"
	if got := errTwoPasswords("shop", false).Error(); !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the command %q", got, want)
	}
}
