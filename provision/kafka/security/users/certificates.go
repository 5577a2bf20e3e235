package users

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/clientcert"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// ErrCertificatesUnknown means that the list of issued certificates could not be read.
var ErrCertificatesUnknown = errors.New("the list of issued client certificates cannot be read")

// CheckName returns an error if creating the user would give its permissions to the certificate of a removed user.
// Kafka cannot revoke a certificate, and it has the same principal as a password.
func (u User) CheckName(ctx context.Context, current access.User) error {
	_, hasToken := access.ParseOAuthName(u.Name)
	if hasToken || u.ReinstatesCertificates || u.isGranted(current) {
		return nil
	}
	if u.Restricted != nil && (!u.Restricted.ReadsCertificates || len(current.ACLs) > 0) { // a removed user has no ACLs
		return nil
	}
	issued, err := u.issuedCertificates(ctx)
	if err != nil {
		return fmt.Errorf("cannot check whether a certificate for the new user %s is still valid: %w: %w",
			u.Name, ErrCertificatesUnknown, err)
	}
	if len(issued) == 0 {
		return nil
	}
	brokers := parallel.Map(u.Brokers, func(m login.Machine) verifier { return verifierOn(ctx, m) })
	return refuseValid(issued, brokers)
}

// AwaitName is like [User.CheckName], but retries while the list is unreadable, because its leader may be starting.
func (u User) AwaitName(ctx context.Context, current access.User) error {
	var refusal error
	err := rollout.Wait(ctx, timeout.Scaled(ctx, propagationTimeout), func(ctx context.Context) error {
		err := u.CheckName(ctx, current)
		if errors.Is(err, ErrCertificatesUnknown) {
			return err
		}
		refusal = err
		return nil
	}, nil)
	if err != nil {
		return hint.Wrap(err, "find the cause with `ops doctor`, then run `ops up` again")
	}
	return refusal
}

// isGranted reports whether the cluster already allows everything that the user declares, for example after the loss
// of the state. A removed user has no ACLs. A user that declares none does not count, because it may get them later.
func (u User) isGranted(current access.User) bool {
	granted := false
	for _, a := range u.Grant.ACLs {
		if a.Deny {
			continue
		}
		if !slices.Contains(current.ACLs, a) {
			return false
		}
		granted = true
	}
	return granted
}

// issuedCertificates returns the certificates that were issued for the user's name, sorted by expiry.
func (u User) issuedCertificates(ctx context.Context) ([]clientcert.Record, error) {
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	view, err := u.Admin.TopicView(ctx, clientcert.Topic)
	if _, exists := view.Topics[clientcert.Topic]; err != nil || !exists {
		return nil, err
	}
	partitions := view.Of(clientcert.Topic)
	if len(partitions) == 0 || !view.Registered(partitions[0].Leader) {
		return nil, errors.New("topic " + clientcert.Topic + " has no leader")
	}
	leader := view.Brokers[partitions[0].Leader]
	all, err := adminapi.WithConn(ctx, u.Admin.Access().Config(ctx), leader, clientcert.Read)
	return slices.DeleteFunc(all, func(r clientcert.Record) bool { return r.User != u.Name }), err
}

// verifier holds the inputs with which a broker verifies a client certificate. The zero value accepts any certificate.
type verifier struct {
	now time.Time
	// cas holds the [clientcert.CAID] of each trusted CA.
	cas []string
}

func (v verifier) accepts(r clientcert.Record) bool {
	trusted := len(v.cas) == 0 || slices.Contains(v.cas, r.CA)
	return trusted && !v.now.After(r.NotAfter)
}

// maxClockBytes limits the output of date.
const maxClockBytes = 64

// verifierOn reads the clock and the trust store of a broker's machine. Without the clock, it uses this host's.
// Without the trust store, it assumes that every CA is trusted.
func verifierOn(ctx context.Context, m login.Machine) verifier {
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	v := verifier{now: time.Now()}
	clock, err := m.Run(ctx, remote.Script{Step: "read the clock", Text: "date +%s", Limit: maxClockBytes})
	if err != nil {
		return v
	}
	if seconds, err := strconv.ParseInt(strings.TrimSpace(string(clock.Stdout)), 10, 64); err == nil {
		v.now = time.Unix(seconds, 0)
	}
	files, err := m.Files(ctx)
	if err != nil {
		return v
	}
	cas, err := certificate.ParseAll(files.CA)
	if err != nil {
		return v
	}
	for _, ca := range cas {
		v.cas = append(v.cas, clientcert.CAID(ca))
	}
	return v
}

// refuseValid returns an error that names the last certificate that any broker accepts, if there is one.
func refuseValid(issued []clientcert.Record, brokers []verifier) error {
	if len(brokers) == 0 {
		brokers = []verifier{{now: time.Now()}}
	}
	for _, r := range slices.Backward(issued) {
		if !slices.ContainsFunc(brokers, func(v verifier) bool { return v.accepts(r) }) {
			continue
		}
		err := fmt.Errorf("cannot create user %s: certificate %s of an earlier user with that name is valid until %s, "+
			"and would get the new user's permissions", r.User, r.Serial, r.NotAfter.UTC().Format(time.DateOnly))
		return hint.Wrap(err, "choose another name, or let the certificate regain access with "+
			"`ops up --reinstate-certificates %s` (docs/users.md#reuse-a-name)", remote.Quote(r.User))
	}
	return nil
}
