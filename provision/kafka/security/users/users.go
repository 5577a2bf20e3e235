// Package users brings a user's passwords, ACLs and quotas to their declared state.
//
// Removing a user first revokes all of its ACLs, including manually created ones, because Kafka authorizes every request but
// checks a password only when a connection authenticates. Kafka does not reveal passwords, so a refresh verifies them by
// authenticating.
//
// This package is not part of weir's public API.
package users

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/message/hint"
)

// User is a declared user.
type User struct {
	Name string
	// Grant holds the declared ACLs and quotas.
	Grant access.User
	// Shared is true if ACLs and passwords may also be managed outside of weir.
	Shared bool
	// Restricted is set if a client's credentials manage the user. Shared must then be true.
	Restricted *Restricted
	// PasswordPort is nil for a user without a password. Passwordless also revokes the passwords that others have set.
	// A restricted user has a password unless it is Passwordless, and revokes only its own passwords.
	PasswordPort *int
	Passwordless bool
	// Password is nil if it is generated.
	Password *string
	// Rotated is the time of the last request for a rotation, and Rotates is true if this run makes that request.
	Rotated string
	Rotates bool
	// CACertificate verifies the brokers.
	CACertificate string
	// ReinstatesCertificates confirms that the certificates of a removed user with this name regain access.
	ReinstatesCertificates bool

	// Admin and Client are needed only if the cluster exists. Client connects to the password port.
	Admin  *cluster.Admin
	Client adminapi.Access
	Report func(machine.Event)
	Warn   func(string)
	// Brokers lists the machines whose clocks and trust stores decide whether a certificate is valid.
	Brokers []login.Machine
}

// Stored is the result of the last update.
type Stored struct {
	// Grant holds the ACLs and quotas that weir owns, and the passwords that a restricted user owns.
	Grant access.User
	Login *Login
	// Adopted is true if a restricted user existed before it was declared, and was not imported.
	Adopted bool
	// Refused is true if the cluster has rejected Login since then.
	Refused bool
}

// Owned returns the ACLs and quotas that weir owns after a change. In a shared cluster, this excludes any
// that already existed and were not created by weir.
func (u User) Owned(before, current access.User) access.User {
	owned := u.Grant
	if !u.Shared {
		return owned
	}
	owned.ACLs = slices.DeleteFunc(slices.Clone(owned.ACLs), func(a access.ACL) bool {
		return slices.Contains(current.ACLs, a) && !slices.Contains(before.ACLs, a)
	})
	owned.Quotas = maps.Clone(owned.Quotas)
	maps.DeleteFunc(owned.Quotas, func(name string, limit float64) bool {
		_, ours := before.Quotas[name]
		return current.Quotas[name] == limit && !ours
	})
	return owned
}

// revocable returns the ACLs, quotas and passwords to remove when the user is no longer declared. In a shared
// cluster, these are only the ones that weir owns.
func (u User) revocable(owned, current access.User) access.User {
	if !u.Shared {
		return current
	}
	current.ACLs = slices.DeleteFunc(slices.Clone(current.ACLs), func(a access.ACL) bool { return !slices.Contains(owned.ACLs, a) })
	current.Quotas = maps.Clone(current.Quotas)
	current.Passwords = slices.DeleteFunc(slices.Clone(current.Passwords), func(mechanism string) bool {
		return u.Restricted == nil || !slices.Contains(owned.Passwords, mechanism)
	})
	maps.DeleteFunc(current.Quotas, func(name string, _ float64) bool { _, ours := owned.Quotas[name]; return !ours })
	return current
}

// Drift returns the differences from the last update. refused is the reason why the passwords must change, or nil.
func (u User) Drift(ctx context.Context, stored Stored, current access.User) (all []machine.Difference, refused *string) {
	all = access.Missing(u.Name, stored.Grant, current)
	if refused = u.passwordProblem(ctx, stored.Login, current); refused != nil {
		expected := "a valid password"
		if u.Passwordless {
			expected = "no password"
		}
		all = append(all, machine.Difference{Kind: "password", Target: u.Name, Found: *refused, Expected: expected})
	}
	return all, refused
}

// CheckSubnets returns an error if a new ACL uses a subnet as its host and the cluster's feature level does
// not support that yet.
func (u User) CheckSubnets(ctx context.Context, current access.User) error {
	i := slices.IndexFunc(u.Grant.ACLs, func(a access.ACL) bool { return a.IsNetwork() && !slices.Contains(current.ACLs, a) })
	if i < 0 {
		return nil
	}
	levels, err := u.Admin.FinalizedLevels(ctx)
	if level := levels["metadata.version"]; err == nil && level < kafka.HostNetworksLevel {
		err = hint.Wrap(fmt.Errorf("user %s: ACLs with a subnet as the host, such as %s, require metadata.version %d (Kafka 4.4), but the cluster is at %d", u.Name, u.Grant.ACLs[i].Host, kafka.HostNetworksLevel, level),
			"list individual addresses under hosts until you have finalized the upgrade with `ops up --yes-finalize`")
	}
	return err
}
