// Package rights lists who may do what in a closed cluster, and whether that was declared.
package rights

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"weir/ops/connect"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
)

// Right is one rule of Kafka's authorizer. Fields are only ever added.
type Binding struct {
	// User is the name in the principal User:NAME; of a certificate that is no user's, its whole subject.
	User string `json:"user"`
	access.ACL
	// Declared says that the rule follows from the stack file.
	Declared bool `json:"declared"`
}

// Look lists the rules of a user, or of all where that is "", in order.
func List(ctx context.Context, s *connect.Session, user string) ([]Binding, error) {
	admin, err := s.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close() //nolint:errcheck // it was only asked
	principal := ""
	if user != "" {
		principal = access.Principal(user)
	}
	rules, err := admin.Rules(ctx, principal)
	if errors.Is(err, cluster.ErrOpenCluster) { // which says all
		err = cluster.ErrOpenCluster
	}
	all := []Binding{}
	for _, r := range rules {
		all = append(all, Binding{User: nameIn(r.Principal), ACL: r.ACL, Declared: declares(s.Cluster, r)})
	}
	return all, err
}

func nameIn(principal string) string {
	name, _ := access.ParsePrincipal(principal)
	return name
}

func declares(c inventory.Cluster, r access.Rule) bool {
	return slices.ContainsFunc(c.Users, func(u inventory.User) bool {
		return access.Principal(u.Name) == r.Principal && slices.Contains(u.ACLs, r.ACL)
	})
}

// Undeclared returns those that nobody declared.
func Undeclared(all []Binding) []Binding {
	return slices.DeleteFunc(slices.Clone(all), func(r Binding) bool { return r.Declared })
}

// Delete deletes rules.
func Delete(ctx context.Context, s *connect.Session, all []Binding) error {
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close() //nolint:errcheck // the answers have come
	byUser := map[string][]access.ACL{}
	for _, r := range all {
		byUser[r.User] = append(byUser[r.User], r.ACL)
	}
	for user, acls := range byUser {
		for _, b := range access.Removal(acls) {
			if err := admin.ChangeRules(ctx, access.Principal(user), b); err != nil {
				return err
			}
		}
	}
	return nil
}

// User is somebody who can log in, or has rights. Fields are only ever added.
type User struct {
	Name string `json:"name"`
	// Passwords are the mechanisms for which the user has one; two during a rotation. Without any, the user
	// logs in by certificate.
	Passwords []string `json:"passwords"`
	// RefusedBy are machines whose brokers refuse the user's password, which ops up mends.
	RefusedBy []string `json:"refusedBy,omitempty"`
	// Rights counts the rules about the user.
	Rights int `json:"rights"`
	// Quotas are the user's limits, also those that nobody declared.
	Quotas map[string]float64 `json:"quotas,omitempty"`
	// Declared says that the stack file has the user, or a job that logs in so.
	Declared bool `json:"declared"`
	// OfBrokers says that the brokers log in to each other as this user, and ops to them.
	OfBrokers bool `json:"ofBrokers,omitempty"`
	// elsewhere says that others may let the user in, too: the listeners are theirs.
	externalAuth bool
}

// Users lists the users of a cluster, by name.
func Users(ctx context.Context, s *connect.Session) ([]User, error) {
	rules, err := List(ctx, s, "")
	if err != nil {
		return nil, err
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close() //nolint:errcheck // it was only asked
	passwords, err := admin.Passwords(ctx)
	if err != nil {
		return nil, err
	}
	quotas, err := admin.Quotas(ctx)
	if err != nil {
		return nil, err
	}
	all := merge(rules, passwords, quotas, s.Cluster.Users)
	if len(s.Cluster.Kafka.Listeners) == 0 {
		return all, nil
	}
	brokers, err := s.BrokersUser(ctx)
	for i := range all {
		all[i].OfBrokers, all[i].externalAuth = all[i].Name == brokers, true
	}
	return all, err
}

// Tried returns the users with the machines whose brokers refuse their passwords.
func CheckPasswords(ctx context.Context, s *connect.Session, all []User) ([]User, error) {
	refused, _, err := s.TryPasswords(ctx)
	for _, r := range refused {
		if i := slices.IndexFunc(all, func(u User) bool { return u.Name == r.User }); i >= 0 {
			all[i].RefusedBy = append(all[i].RefusedBy, r.Machine)
		}
	}
	return all, err
}

// Remove takes rights, passwords and quotas from a user, rights first, so that open connections can do nothing.
func Remove(ctx context.Context, s *connect.Session, u User) error {
	rules, err := List(ctx, s, u.Name)
	if err != nil {
		return err
	}
	if err := Delete(ctx, s, rules); err != nil {
		return err
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close() //nolint:errcheck // the answers have come
	for _, mechanism := range u.Passwords {
		if err := admin.RevokePassword(ctx, u.Name, mechanism); err != nil {
			return err
		}
	}
	return admin.ChangeQuotas(ctx, u.Name, access.PlanQuotas(u.Quotas, u.Quotas, nil))
}

func merge(rules []Binding, passwords map[string][]string, quotas []access.Limits, declared []inventory.User) []User {
	found := map[string]*User{}
	named := func(name string) *User {
		if found[name] == nil {
			found[name] = &User{Name: name, Passwords: []string{}}
		}
		return found[name]
	}
	for _, r := range rules {
		named(r.User).Rights++
	}
	for name, mechanisms := range passwords {
		named(name).Passwords = mechanisms
	}
	for _, l := range quotas {
		if l.User != "" {
			named(l.User).Quotas = l.Quotas
		}
	}
	for _, u := range declared {
		named(u.Name).Declared = true
	}
	all := []User{}
	for _, u := range found {
		all = append(all, *u)
	}
	slices.SortFunc(all, func(a, b User) int { return cmp.Compare(a.Name, b.Name) })
	return all
}
