package opsconn

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/parallel"
)

// maxLogins and loginConcurrency limit the authentication attempts per broker. Each attempt takes the broker a
// few milliseconds.
const (
	maxLogins        = 200
	loginConcurrency = 8
)

// PasswordRejection identifies a broker that rejected the password of a user it should know.
type PasswordRejection struct{ Machine, User string }

// PasswordResults is the outcome of [Session.TryPasswords].
type PasswordResults struct {
	// Users is the number of users tried.
	Users   int
	Refused []PasswordRejection
	// Failed holds, by machine, the error of an attempt that the broker neither accepted nor rejected.
	Failed map[string]error
}

// TryPasswords authenticates to each broker of a secured cluster as each user whose password is known.
// A broker can lose credentials that other brokers still have; see [cluster.Admin.RevokePassword].
func (s *Session) TryPasswords(ctx context.Context) (PasswordResults, error) {
	k := s.Cluster.Kafka
	if s.opts.Logins == nil || len(s.Cluster.BootstrapPasswords()) == 0 {
		return PasswordResults{}, nil
	}
	known, err := s.opts.Logins(ctx)
	if err != nil {
		return PasswordResults{}, err
	}
	names := slices.Sorted(maps.Keys(known))
	names = names[:min(len(names), maxLogins)]
	var mu sync.Mutex
	failed := map[string]error{}
	found := parallel.Map(s.Cluster.Machines, func(m inventory.Machine) (refused []PasswordRejection) {
		if _, is := k.Brokers[m.Name]; !is {
			return nil
		}
		address := net.JoinHostPort(m.Address, strconv.Itoa(k.TLS.PasswordsPort))
		for batch := range slices.Chunk(names, loginConcurrency) {
			errs := parallel.Map(batch, func(name string) error {
				l := known[name]
				l.Authority = k.TLS.Authority
				return s.logIn(ctx, address, l)
			})
			for i, err := range errs {
				if errors.Is(err, adminapi.ErrWrongPassword) {
					refused = append(refused, PasswordRejection{m.Name, batch[i]})
				} else if err != nil {
					mu.Lock()
					failed[m.Name] = err
					mu.Unlock()
				}
			}
		}
		return refused
	})
	return PasswordResults{len(names), slices.Concat(found...), failed}, ctx.Err()
}

func (s *Session) logIn(ctx context.Context, address string, l adminapi.Login) error {
	access := s.Access()
	access.Dialer = s.ExternalClient(false, nil) // LogIn sets up TLS itself
	return access.LogIn(ctx, address, l)
}
