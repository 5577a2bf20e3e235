package stacks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/message/hint"
)

// listenerRoots returns the root CAs, in PEM format, that a client needs besides the cluster's CA because its listener has
// the user's own key store. They come from the machines' files, because a handshake would not authenticate them.
func (a commands) listenerRoots(ctx context.Context, k *inventory.Kafka, listener, method string) (roots string, notes []string, err error) {
	builtIn := kafka.PasswordsListener
	if method == access.MTLS {
		builtIn = kafka.ClientsListener
	}
	name := cmp.Or(strings.ToUpper(listener), builtIn)
	if !slices.Contains(k.OwnKeyStores, name) {
		return "", nil, nil
	}
	err = a.WithSession(ctx, app.GuardTimeout, func(ctx context.Context, s *opsconn.Session) error {
		all, errs := status.TLSListeners(ctx, s, true)
		if all = slices.DeleteFunc(all, func(l status.TLSListener) bool { return l.Name != name }); len(all) == 0 {
			return hint.Wrap(fmt.Errorf("cannot read the CA of listener %s: %w", name, cmp.Or(errors.Join(errs...), errors.New("no broker is running"))), "run `ops doctor`")
		}
		roots, notes = rootsOf(all, len(k.Brokers))
		return nil
	})
	return roots, notes, err
}

// rootsOf returns the distinct root CAs of one listener on several brokers, and a note if any is unknown.
func rootsOf(all []status.TLSListener, brokers int) (roots string, notes []string) {
	unknown := brokers
	for _, l := range all {
		root := rootOf(l.Store.Certificates)
		if root == nil {
			continue
		}
		unknown--
		if text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Raw})); !strings.Contains(roots, text) {
			roots += text
		}
	}
	if unknown > 0 {
		notes = append(notes, fmt.Sprintf("the root CA of listener %s is unknown on %d of %d brokers; append it to ca.pem (docs/listeners.md#your-own-certificate)", all[0].Name, unknown, brokers))
	}
	return roots, notes
}

// rootOf returns the root CA of a chain, from the chain itself or from this host's trust store, or nil.
func rootOf(chain []*x509.Certificate) *x509.Certificate {
	if len(chain) == 0 {
		return nil
	}
	intermediates := x509.NewCertPool()
	for _, c := range chain {
		if bytes.Equal(c.RawSubject, c.RawIssuer) {
			return c
		}
		intermediates.AddCert(c)
	}
	verified, err := chain[0].Verify(x509.VerifyOptions{Intermediates: intermediates})
	if err != nil {
		return nil
	}
	return verified[0][len(verified[0])-1]
}
