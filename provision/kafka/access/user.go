package access

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
)

// User holds the actual or desired ACLs, quotas and passwords of a user.
type User struct {
	ACLs   []ACL
	Quotas map[string]float64
	// Passwords lists the SCRAM mechanisms for which the user has a password.
	Passwords []string
}

// Missing lists the applied ACLs and quotas that have since been removed or changed. Additional ones are not
// listed.
func Missing(name string, applied, actual User) []machine.Difference {
	var all []machine.Difference
	add := func(kind, found, expected string) {
		all = append(all, machine.Difference{Kind: kind, Target: name, Found: machine.Printable(found), Expected: expected})
	}
	for _, a := range applied.ACLs {
		if !slices.Contains(actual.ACLs, a) {
			add("right", "gone", a.String())
		}
	}
	for _, quota := range slices.Sorted(maps.Keys(applied.Quotas)) {
		limit, set := actual.Quotas[quota]
		switch {
		case !set:
			add("quota", quota+" is not set", QuotaText(quota, applied.Quotas[quota]))
		case limit != applied.Quotas[quota]:
			add("quota", QuotaText(quota, limit), QuotaText(quota, applied.Quotas[quota]))
		}
	}
	return all
}

// QuotaText formats a quota the way Kafka's tools do.
func QuotaText(name string, limit float64) string {
	return fmt.Sprintf("%s=%s", name, strconv.FormatFloat(limit, 'f', -1, 64))
}

// Quotas returns the names of Kafka's user quotas: produce and consume bytes per second, percentage of broker
// thread time, and partition mutations per second.
func Quotas() []string {
	return []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}
}

// Limits holds the quotas of one quota entity.
type Limits struct {
	// Entity describes the entity, for example "shop", "default user", "client-id etl" or "shop, client-id
	// etl".
	Entity string
	// User is the username if the entity is a single user with no client ID. Otherwise it is empty.
	User   string
	Quotas map[string]float64
}

// QuotaChange holds the quotas to set and remove for a user.
type QuotaChange struct {
	Set    map[string]float64
	Remove []string
}

// Empty reports whether there is nothing to change.
func (c QuotaChange) Empty() bool { return len(c.Set)+len(c.Remove) == 0 }

// PlanQuotas returns the change that replaces a user's previously declared quotas with the currently declared
// ones. Quotas that were never declared are kept.
func PlanQuotas(current, before, declared map[string]float64) QuotaChange {
	c := QuotaChange{Set: map[string]float64{}}
	for name, limit := range declared {
		if actual, set := current[name]; !set || actual != limit {
			c.Set[name] = limit
		}
	}
	for _, name := range slices.Sorted(maps.Keys(current)) {
		_, stays := declared[name]
		if _, ours := before[name]; ours && !stays {
			c.Remove = append(c.Remove, name)
		}
	}
	return c
}

// The supported SCRAM mechanisms. A user can have a different password for each, so the old and new passwords
// both work during a rotation.
const (
	SCRAM512 = "SCRAM-SHA-512"
	SCRAM256 = "SCRAM-SHA-256"
)

// Mechanisms returns the SCRAM mechanisms in the order in which they are assigned to users.
func Mechanisms() []string { return []string{SCRAM512, SCRAM256} }

// Other returns the SCRAM mechanism other than the given one.
func Other(mechanism string) string {
	if mechanism == SCRAM512 {
		return SCRAM256
	}
	return SCRAM512
}

// Password is a user's password for one mechanism.
type Password struct{ Mechanism, Text string }

// ErrTwoPasswords is returned when a user has no free mechanism for a new password.
var ErrTwoPasswords = errors.New("two passwords are already active")

// RevokeUnusedHint returns instructions for issuing a new password to a user who already has two unknown ones.
// Brokers do not report which password clients use, so the operator must check the client configuration.
func RevokeUnusedHint(name string) string {
	return fmt.Sprintf("revoke the one that no client uses (check sasl.mechanism in the client configuration) with `ops user password %s --revoke-old=%s` (or =%s), then run `ops up`",
		name, SCRAM256, SCRAM512)
}

// FreeMechanism returns the first SCRAM mechanism that is not in taken.
func FreeMechanism(taken []string) (string, error) {
	for _, m := range Mechanisms() {
		if !slices.Contains(taken, m) {
			return m, nil
		}
	}
	return "", ErrTwoPasswords
}

// ValidatePassword returns an error if a user-chosen password cannot be used. Only printable ASCII is allowed,
// because clients encode other characters inconsistently.
func ValidatePassword(text string) error {
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return errors.New("the password must be non-empty and contain only printable ASCII characters")
	}
	return nil
}

// NewPassword returns a password of 26 letters and digits with 128 bits of randomness. It needs no quoting in a
// properties file.
func NewPassword() string { return rand.Text() }
