// Package acl lists the users and ACLs of a secured cluster and reports whether each is declared in the
// stack file.
package acl

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
)

// Binding is one ACL binding in Kafka's authorizer. Its JSON form is stable: fields are only ever added.
type Binding struct {
	// User is the name in the principal User:NAME. For a certificate that does not belong to a user, it is the
	// full subject.
	User string `json:"user"`
	access.ACL
	// Declared is true if the ACL comes from the stack file.
	Declared bool `json:"declared"`
	// External is true if the stack file lists the user under externalUsers.
	External bool `json:"external,omitempty"`
}

// List returns the sorted ACLs of a user, or of all users if user is empty.
func List(ctx context.Context, s *opsconn.Session, user string) ([]Binding, error) {
	admin, err := s.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	principal := ""
	if user != "" {
		principal = access.Principal(user)
	}
	rules, err := admin.Rules(ctx, principal)
	if errors.Is(err, cluster.ErrNoAuthorizer) { // drop the wrapping, because this error is self-explanatory
		err = cluster.ErrNoAuthorizer
	}
	all := []Binding{}
	for _, r := range rules {
		name := nameIn(r.Principal)
		all = append(all, Binding{
			User: name, ACL: r.ACL, Declared: declares(s.Cluster, r), External: s.Cluster.IsExternalUser(name),
		})
	}
	return all, err
}

// KafkaName returns the name under which Kafka knows a declared user. Any other name is returned unchanged.
func KafkaName(c inventory.Cluster, name string) string {
	if i := slices.IndexFunc(c.Users, func(u inventory.User) bool { return u.Name == name }); i >= 0 {
		return c.Users[i].KafkaName()
	}
	return name
}

func nameIn(principal string) string {
	name, _ := access.ParsePrincipal(principal)
	return name
}

func declares(c inventory.Cluster, r access.Rule) bool {
	return slices.ContainsFunc(c.Users, func(u inventory.User) bool {
		return access.Principal(u.KafkaName()) == r.Principal && slices.Contains(u.ACLs, r.ACL)
	})
}

// Undeclared returns the ACLs that are not declared in the stack file.
func Undeclared(all []Binding) []Binding {
	return slices.DeleteFunc(slices.Clone(all), func(r Binding) bool { return r.Declared })
}

// WithoutExternal returns the ACLs of the users that no other stack manages.
func WithoutExternal(all []Binding) []Binding {
	return slices.DeleteFunc(slices.Clone(all), func(r Binding) bool { return r.External })
}

// Delete deletes the given ACLs.
func Delete(ctx context.Context, s *opsconn.Session, all []Binding) error {
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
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

// User is a principal that has credentials or ACLs. Its JSON form is stable: fields are only ever added.
type User struct {
	Name string `json:"name"`
	// Passwords lists the SCRAM mechanisms for which the user has a password. There are two during a rotation.
	// If the list is empty, the user authenticates with a certificate or, if its name starts with oauth:, with a token.
	Passwords []string `json:"passwords"`
	// RefusedBy lists the machines whose brokers reject the user's password. Run ops up to repair them.
	RefusedBy []string `json:"refusedBy,omitempty"`
	// Rights is the number of ACLs that apply to the user.
	Rights int `json:"rights"`
	// Quotas holds the user's quotas, including undeclared ones.
	Quotas map[string]float64 `json:"quotas,omitempty"`
	// Declared is true if the stack file declares the user, or a job that authenticates as the user.
	Declared bool `json:"declared"`
	// External is true if another stack manages the user, according to externalUsers.
	External bool `json:"external,omitempty"`
	// OfBrokers is true if this is the inter-broker user, which ops also uses to authenticate.
	OfBrokers bool `json:"ofBrokers,omitempty"`
	// externalAuth is true if the cluster has custom listeners, which may authenticate the user by other means.
	externalAuth bool
}

// Users lists the users of a cluster, sorted by name.
func Users(ctx context.Context, s *opsconn.Session) ([]User, error) {
	rules, err := List(ctx, s, "")
	if err != nil {
		return nil, err
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	passwords, err := admin.Passwords(ctx)
	if err != nil {
		return nil, err
	}
	quotas, err := admin.Quotas(ctx)
	if err != nil {
		return nil, err
	}
	all := merge(rules, passwords, quotas, s.Cluster.Users)
	for i := range all {
		all[i].External = s.Cluster.IsExternalUser(all[i].Name)
	}
	if len(s.Cluster.Kafka.Listeners) == 0 {
		return all, nil
	}
	brokers, err := s.BrokersUser(ctx)
	for i := range all {
		all[i].OfBrokers, all[i].externalAuth = all[i].Name == brokers, true
	}
	return all, err
}

// CheckPasswords tries each known password on every broker and returns the users with RefusedBy filled in.
func CheckPasswords(ctx context.Context, s *opsconn.Session, all []User) ([]User, error) {
	results, err := s.TryPasswords(ctx)
	for _, r := range results.Refused {
		if i := slices.IndexFunc(all, func(u User) bool { return u.Name == r.User }); i >= 0 {
			all[i].RefusedBy = append(all[i].RefusedBy, r.Machine)
		}
	}
	return all, err
}

// Remove deletes a user's ACLs, passwords and quotas. It deletes the ACLs first, so that open connections lose
// access immediately.
func Remove(ctx context.Context, s *opsconn.Session, u User) error {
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
	defer admin.Close()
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
		named(u.KafkaName()).Declared = true
	}
	all := []User{}
	for _, u := range found {
		all = append(all, *u)
	}
	slices.SortFunc(all, func(a, b User) int { return cmp.Compare(a.Name, b.Name) })
	return all
}
