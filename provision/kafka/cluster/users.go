package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/kafka/access"
)

// mechanisms maps SCRAM mechanism names to their protocol codes (ScramMechanism.java).
var mechanisms = map[string]sarama.ScramMechanismType{access.SCRAM256: sarama.SCRAM_MECHANISM_SHA_256, access.SCRAM512: sarama.SCRAM_MECHANISM_SHA_512}

const (
	scramIterations  = 8192
	scramSaltInBytes = 24
	// revokedIterations is an unusual iteration count that marks a credential as revoked.
	revokedIterations = 8191
)

// Passwords returns, by username, the SCRAM mechanisms for which each named user has a password. If no names
// are given, it covers all users.
func (a *Admin) Passwords(ctx context.Context, names ...string) (map[string][]string, error) {
	found := map[string][]string{}
	err := a.do(ctx, "describing SCRAM credentials", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		results, err := admin.DescribeUserScramCredentials(names)
		if err != nil {
			return err
		}
		for _, user := range results {
			if user.ErrorCode == sarama.ErrResourceNotFound {
				continue
			}
			if err := responseError(user.ErrorCode, user.ErrorMessage); err != nil {
				return fmt.Errorf("user %s: %w", user.User, err)
			}
			for _, info := range user.CredentialInfos {
				if info.Iterations != revokedIterations {
					found[user.User] = append(found[user.User], info.Mechanism.String())
				}
			}
			slices.Sort(found[user.User])
		}
		return nil
	})
	return found, err
}

// SetPassword sets a user's password for one SCRAM mechanism. A password for the other mechanism remains valid.
func (a *Admin) SetPassword(ctx context.Context, user string, p access.Password) error {
	return a.changePassword(ctx, user, p, scramIterations)
}

// RevokePassword revokes a user's password for one mechanism by replacing it with a random one.
//
// It deliberately does not delete the credential. A broker that replays a deletion record at startup can lose
// the credentials of other users, because ScramDelta.apply in Kafka 3.5 to 4.4 adds users to a map that the
// deletion has already discarded.
func (a *Admin) RevokePassword(ctx context.Context, user, mechanism string) error {
	return a.changePassword(ctx, user, access.Password{Mechanism: mechanism, Text: access.NewPassword()}, revokedIterations)
}

func (a *Admin) changePassword(ctx context.Context, user string, p access.Password, iterations int32) error {
	salt := make([]byte, scramSaltInBytes)
	if _, err := rand.Read(salt); err != nil {
		return err
	}
	return a.change(ctx, "changing the password of user "+user, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		results, err := admin.UpsertUserScramCredentials([]sarama.AlterUserScramCredentialsUpsert{{
			Name: user, Mechanism: mechanisms[p.Mechanism], Iterations: iterations, Salt: salt, Password: []byte(p.Text),
		}})
		for _, r := range results {
			err = errors.Join(err, responseError(r.ErrorCode, r.ErrorMessage))
		}
		return err
	})
}

// UserQuotas returns the quotas that are set for a user, excluding defaults.
func (a *Admin) UserQuotas(ctx context.Context, user string) (quotas map[string]float64, err error) {
	err = a.do(ctx, "describing the quotas of user "+user, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		entries, err := admin.DescribeClientQuotas([]sarama.QuotaFilterComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Match: user}}, true)
		for _, e := range entries {
			quotas = e.Values
		}
		return err
	})
	return quotas, err
}

// Quotas returns all quotas that are set in the cluster, sorted by entity.
func (a *Admin) Quotas(ctx context.Context) (all []access.Limits, err error) {
	err = a.do(ctx, "describing quotas", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		entries, err := admin.DescribeClientQuotas(nil, false)
		all = nil
		for _, e := range entries {
			all = append(all, limitsOf(e))
		}
		slices.SortFunc(all, func(a, b access.Limits) int { return cmp.Compare(a.Entity, b.Entity) })
		return err
	})
	return all, err
}

func limitsOf(e sarama.DescribeClientQuotasEntry) access.Limits {
	l := access.Limits{Quotas: e.Values}
	var names []string
	for _, component := range e.Entity {
		switch {
		case component.MatchType == sarama.QuotaMatchDefault:
			names = append(names, "default "+string(component.EntityType))
		case component.EntityType == sarama.QuotaEntityUser:
			names = append(names, component.Name)
			if len(e.Entity) == 1 {
				l.User = component.Name
			}
		default:
			names = append(names, string(component.EntityType)+" "+component.Name)
		}
	}
	l.Entity = strings.Join(names, ", ")
	return l
}

// RemoveQuotas removes the given quotas of an entity that [Admin.Quotas] has returned.
func (a *Admin) RemoveQuotas(ctx context.Context, l access.Limits) error {
	return a.change(ctx, "removing the quotas of "+l.Entity, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		entries, err := admin.DescribeClientQuotas(nil, false)
		entries = slices.DeleteFunc(entries, func(e sarama.DescribeClientQuotasEntry) bool {
			found := limitsOf(e)
			return found.Entity != l.Entity || found.User != l.User // a user can be named like another entity
		})
		for _, e := range entries {
			for _, name := range slices.Sorted(maps.Keys(l.Quotas)) {
				err = errors.Join(err, admin.AlterClientQuotas(e.Entity, sarama.ClientQuotasOp{Key: name, Remove: true}, false))
			}
		}
		return err
	})
}

// ChangeQuotas sets and removes a user's quotas.
func (a *Admin) ChangeQuotas(ctx context.Context, user string, c access.QuotaChange) error {
	entity := []sarama.QuotaEntityComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Name: user}}
	return a.change(ctx, "updating the quotas of user "+user, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		for _, name := range slices.Sorted(maps.Keys(c.Set)) {
			if err := admin.AlterClientQuotas(entity, sarama.ClientQuotasOp{Key: name, Value: c.Set[name]}, false); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		for _, name := range c.Remove {
			if err := admin.AlterClientQuotas(entity, sarama.ClientQuotasOp{Key: name, Remove: true}, false); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return nil
	})
}

// User returns a user's ACLs, quotas and password mechanisms. If the error is [ErrNoAuthorizer], everything but
// the ACLs is still filled in. Concurrent calls share their requests.
func (a *Admin) User(ctx context.Context, name string) (access.User, error) {
	return a.users.do(ctx, name, func(ctx context.Context, names []string) ([]access.User, []error) {
		found, err := a.describeUsers(ctx, slices.Compact(slices.Sorted(slices.Values(names))))
		all := make([]access.User, len(names))
		for i, name := range names {
			all[i] = access.User{
				Quotas:    maps.Clone(found[name].Quotas),
				Passwords: slices.Clone(found[name].Passwords),
				ACLs:      slices.Clone(found[name].ACLs),
			}
		}
		return all, slices.Repeat([]error{err}, len(names))
	})
}

// describeUsers sends three requests for any number of users. The filters of quotas and ACLs select either one user
// or all of them.
func (a *Admin) describeUsers(ctx context.Context, names []string) (map[string]access.User, error) {
	quotas, err := a.quotasOf(ctx, names)
	if err != nil {
		return nil, err
	}
	passwords, err := a.Passwords(ctx, names...)
	if err != nil {
		return nil, err
	}
	principal := ""
	if len(names) == 1 {
		principal = access.Principal(names[0])
	}
	rules, err := a.Rules(ctx, principal)
	acls := map[string][]access.ACL{}
	for _, r := range rules {
		acls[r.Principal] = append(acls[r.Principal], r.ACL)
	}
	found := map[string]access.User{}
	for _, name := range names {
		found[name] = access.User{Quotas: quotas[name], Passwords: passwords[name], ACLs: acls[access.Principal(name)]}
	}
	return found, err
}

// quotasOf returns the quotas of at least the named users, by name.
func (a *Admin) quotasOf(ctx context.Context, names []string) (map[string]map[string]float64, error) {
	if len(names) == 1 {
		quotas, err := a.UserQuotas(ctx, names[0])
		return map[string]map[string]float64{names[0]: quotas}, err
	}
	all, err := a.Quotas(ctx)
	found := map[string]map[string]float64{}
	for _, l := range all {
		if l.User != "" {
			found[l.User] = l.Quotas
		}
	}
	return found, err
}
