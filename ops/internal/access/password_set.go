package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/access"
	"weir/provision/kafka/listener"
	"weir/provision/message/hint"
)

// scramMechanisms returns the SCRAM mechanisms that any of the custom listeners enables.
func scramMechanisms(k config.Kafka) []string {
	var enabled []string
	for _, l := range k.Listeners {
		enabled = append(enabled, listener.Listener{Name: l.Name, Protocol: l.Protocol}.Mechanisms(k.Config)...)
	}
	for _, l := range k.ExternalListeners {
		enabled = append(enabled, listener.Listener{Name: l.Name, Protocol: l.Protocol}.Mechanisms(k.Config)...)
	}
	return slices.DeleteFunc(access.Mechanisms(), func(m string) bool { return !slices.Contains(enabled, m) })
}

// setPassword replaces the SCRAM password of a user in a cluster with custom listeners.
func (a commands) setPassword(ctx context.Context, k *app.Consent, name string, mechanisms []string) error {
	if len(mechanisms) == 0 {
		return exit.Usage(hint.Wrap(errors.New("no listener enables a SCRAM mechanism"),
			"add one to sasl.enabled.mechanisms; PLAIN passwords are in kafka.secrets (docs/adopt.md#secured-clusters)"))
	}
	what := fmt.Sprintf("the %s password of user %s", strings.Join(mechanisms, " and "), name)
	if k.DryRun {
		_, err := fmt.Fprintln(a.Console.Out, "would set", what)
		return err
	}
	password, err := a.ReadSecret("Enter the new password of user " + name + ":")
	if err != nil {
		return err
	}
	if err := access.ValidatePassword(password); err != nil {
		return exit.Usage(err)
	}
	return a.WithSession(ctx, app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
		brokers, err := s.BrokersUser(ctx)
		if err != nil {
			return err
		}
		if name == brokers {
			return exit.Usage(hint.Wrap(fmt.Errorf("cannot change the password of user %s: the brokers and ops authenticate as this user", name),
				"switch inter-broker authentication to another user first (docs/adopt.md#secured-clusters)"))
		}
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		return a.Change(ctx, k, "set "+what, func() error {
			for _, mechanism := range mechanisms { // Kafka rejects a request that names a user twice
				if err := admin.SetPassword(ctx, name, access.Password{Mechanism: mechanism, Text: password}); err != nil {
					return err
				}
			}
			_, err := fmt.Fprintln(a.Console.Out, "set", what)
			return err
		})
	})
}
