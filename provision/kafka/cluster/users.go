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

// Kafka's codes of mechanisms (ScramMechanism.java), and of errors that sarama does not know.
var mechanisms = map[string]sarama.ScramMechanismType{access.SCRAM256: sarama.SCRAM_MECHANISM_SHA_256, access.SCRAM512: sarama.SCRAM_MECHANISM_SHA_512}

const (
	errNoSuchUser    = sarama.KError(91) // RESOURCE_NOT_FOUND
	scramIterations  = 8192
	scramSaltInBytes = 24
	// endedIterations marks a password that has ended: nobody else takes this number.
	revokedIterations = 8191
)

// Passwords returns the mechanisms for which users have passwords, by user. Without names it returns all
// users with one.
func (a *Admin) Passwords(ctx context.Context, names ...string) (map[string][]string, error) {
	found := map[string][]string{}
	err := a.do(ctx, "asking which users have passwords", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		results, err := admin.DescribeUserScramCredentials(names)
		if err != nil {
			return err
		}
		for _, user := range results {
			if user.ErrorCode == errNoSuchUser {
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

// SetPassword gives a user a password for a mechanism. What works for the other one stays.
func (a *Admin) SetPassword(ctx context.Context, user string, p access.Password) error {
	return a.changePassword(ctx, user, p, scramIterations)
}

// EndPassword has a user's password for a mechanism refused, by putting a random one in its place.
//
// It deletes nothing. A broker that reads the record of a deletion when it starts can forget the passwords of
// other users: ScramDelta.apply in Kafka 3.5 to 4.4 puts users into a map that the deletion has dropped.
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

// UserQuotas returns the limits of a user; defaults are not among them.
func (a *Admin) UserQuotas(ctx context.Context, user string) (quotas map[string]float64, err error) {
	err = a.do(ctx, "asking for the quotas of user "+user, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		entries, err := admin.DescribeClientQuotas([]sarama.QuotaFilterComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Match: user}}, true)
		for _, e := range entries {
			quotas = e.Values
		}
		return err
	})
	return quotas, err
}

// Quotas returns all limits that somebody set, in the order of their entities.
func (a *Admin) Quotas(ctx context.Context) (all []access.Limits, err error) {
	err = a.do(ctx, "asking for quotas", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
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

// ChangeQuotas changes the limits of a user.
func (a *Admin) ChangeQuotas(ctx context.Context, user string, c access.QuotaChange) error {
	entity := []sarama.QuotaEntityComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Name: user}}
	return a.change(ctx, "changing the quotas of user "+user, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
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

// User returns what the cluster has of a user; with [ErrOpenCluster], all but the rights.
func (a *Admin) User(ctx context.Context, name string) (u access.User, err error) {
	if u.Quotas, err = a.UserQuotas(ctx, name); err != nil {
		return u, err
	}
	passwords, err := a.Passwords(ctx, name)
	if err != nil {
		return u, err
	}
	u.Passwords = passwords[name]
	rules, err := a.Rules(ctx, access.Principal(name))
	for _, r := range rules {
		u.ACLs = append(u.ACLs, r.ACL)
	}
	return u, err
}
