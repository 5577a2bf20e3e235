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

// User holds the rights, quotas and passwords of a user, as they are or should be.
type User struct {
	ACLs   []ACL
	Quotas map[string]float64
	// Passwords are the mechanisms for which the user has a password.
	Passwords []string
}

// Missing lists the applied rights and quotas that are gone or changed. Others are not listed.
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

// QuotaText returns a limit as Kafka's tools write it.
func QuotaText(name string, limit float64) string {
	return fmt.Sprintf("%s=%s", name, strconv.FormatFloat(limit, 'f', -1, 64))
}

// Quotas returns the names of the limits that Kafka has for users: bytes a second that they write and
// read, their percentage of a broker's threads, and changes of partitions a second.
func Quotas() []string {
	return []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}
}

// Limits are the quotas of one entity in a cluster.
type Limits struct {
	// Entity says whom they are for: "shop", "default user", "client-id etl", "shop, client-id etl".
	Entity string
	// User is the name where they are for this user, with any client id; else empty.
	User   string
	Quotas map[string]float64
}

// QuotaChange has the limits of a user to set, and those to remove.
type QuotaChange struct {
	Set    map[string]float64
	Remove []string
}

// Empty says that nothing is to be changed.
func (c QuotaChange) Empty() bool { return len(c.Set)+len(c.Remove) == 0 }

// PlanQuotas returns the change that gives a user the declared limits in place of those declared before.
// Limits that nobody declared stay.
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

// The mechanisms by which users log in with a password. A user can have another password for each, so
// that a new one can work beside the old one.
const (
	SCRAM512 = "SCRAM-SHA-512"
	SCRAM256 = "SCRAM-SHA-256"
)

// Mechanisms returns the mechanisms in the order in which users get them.
func Mechanisms() []string { return []string{SCRAM512, SCRAM256} }

// Other returns the mechanism that is not this one.
func Other(mechanism string) string {
	if mechanism == SCRAM512 {
		return SCRAM256
	}
	return SCRAM512
}

// Password is a user's password for one mechanism.
type Password struct{ Mechanism, Text string }

// ErrTwoPasswords says that a user has no mechanism left for a new password.
var ErrTwoPasswords = errors.New("two passwords work already")

// EndUnused says how a user with two passwords, neither of which is known, gets a new one. Brokers do not tell which
// password clients use; the clients' settings do.
func RevokeUnusedHint(name string) string {
	return fmt.Sprintf("end the one that no client uses (sasl.mechanism in their settings says which they use): ops user password %s --end-old=%s, or =%s; then run ops up",
		name, SCRAM256, SCRAM512)
}

// Free returns the mechanism for a new password of a user who has passwords for others.
func FreeMechanism(taken []string) (string, error) {
	for _, m := range Mechanisms() {
		if !slices.Contains(taken, m) {
			return m, nil
		}
	}
	return "", ErrTwoPasswords
}

// ValidatePassword says why a password that somebody chose cannot be used. Beyond ASCII, clients do not agree on
// the bytes of a text.
func ValidatePassword(text string) error {
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return errors.New("a password has letters, digits and other signs of ASCII, without line breaks")
	}
	return nil
}

// NewPassword returns a password of 26 letters and digits, 128 random bits: they need no quotes in any
// properties file.
func NewPassword() string { return rand.Text() }
