package connect

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"

	"weir/provision/broker"
	"weir/provision/inventory"
	"weir/provision/parallel"
)

// mostLogins and loginsAtOnce limit the logins at each broker: one takes it some milliseconds.
const (
	maxLogins        = 200
	loginConcurrency = 8
)

// Refusal is a broker that refuses the password of a user whom it should know.
type Refusal struct{ Machine, User string }

// TryPasswords logs in to each broker of a closed cluster as each user whose password is known here, and
// returns who was refused, and how many were tried. A broker can lose passwords that others have: see
// [cluster.Admin.EndPassword].
func (s *Session) TryPasswords(ctx context.Context) (refused []Refusal, tried int, err error) {
	k := s.Cluster.Kafka
	if s.opts.Logins == nil || len(s.Cluster.BootstrapPasswords()) == 0 {
		return nil, 0, nil
	}
	known, err := s.opts.Logins(ctx)
	if err != nil {
		return nil, 0, err
	}
	names := slices.Sorted(maps.Keys(known))
	names = names[:min(len(names), maxLogins)]
	found := parallel.Map(s.Cluster.Machines, func(m inventory.Machine) (refused []Refusal) {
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
				if errors.Is(err, broker.ErrWrongPassword) {
					refused = append(refused, Refusal{m.Name, batch[i]})
				}
			}
		}
		return refused
	})
	return slices.Concat(found...), len(names), ctx.Err()
}

func (s *Session) logIn(ctx context.Context, address string, l broker.Login) error {
	access := s.access()
	access.Dialer = s.ExternalClient(false, nil) // the login itself encrypts
	return access.LogIn(ctx, address, l)
}
