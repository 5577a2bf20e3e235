package login

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/certificate"
	"weir/provision/problem"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// CheckStores returns an error if a server with these settings would fail to start because a keystore password
// is wrong. Missing files are reported elsewhere.
func CheckStores(ctx context.Context, r remote.Runner, settings map[string]string, listeners []kafka.Listener) error {
	var paths []string
	for _, l := range listeners {
		client := listener.ClientSettings(settings, l)
		for _, store := range []string{keyStore, trustStore} {
			if client[store] != "" {
				paths = append(paths, strings.Split(client[store], ",")...)
			}
		}
	}
	if len(paths) == 0 {
		return nil
	}
	files, err := Machine{Runner: r}.read(ctx, paths...)
	if err != nil {
		return nil // the next step that needs the machine reports the error
	}
	for _, l := range listeners {
		client, complete := listener.ClientSettings(settings, l), l.Encrypted()
		client["security.protocol"] = kafka.SSL // check only the stores; SASL credentials are verified by the peer
		for _, store := range []string{keyStore, trustStore} {
			text := ""
			for file := range strings.SplitSeq(client[store], ",") {
				complete = complete && (file == "" || files[file] != "")
				text += files[file]
			}
			files[client[store]] = text
		}
		if !complete {
			continue
		}
		if _, err := newIdentity(client, files); errors.Is(err, errStorePassword) {
			return fmt.Errorf("machine %s: listener %s: %w; no changes were made; correct the password and try again", r.Machine(), l.Name, err)
		}
	}
	return nil
}

// StoreProblems returns the key stores and trust stores that keep the dialer from connecting, although Kafka uses them. Without
// it they would be reported as brokers that are unreachable. Other failures are left to the connection attempt.
func (d Dialer) StoreProblems(ctx context.Context) (problems problem.List) {
	reported := map[[2]string]bool{}
	add := func(machine, text string) {
		if key := [2]string{machine, text}; !reported[key] {
			reported[key] = true
			problems.Add(machine, "%s", text)
		}
	}
	for _, o := range []*Operator{d.Operator, d.Controllers} {
		ids, errs := parallel.Try(o.machines, func(m Machine) (Identity, error) { return m.identity(ctx) })
		readable := slices.Contains(errs, nil) // one identity is enough
		for i, m := range o.machines {
			if unreadable, is := errors.AsType[*StoreError](errs[i]); is && !readable {
				add(m.Machine(), unreadable.Error()+"; "+convertStore)
			} else if c := ids[i].sha1Certificate(); c != nil {
				add(m.Machine(), fmt.Sprintf("certificate %q in %s is signed with SHA-1, which is not supported; reissue it with SHA-256, restart the node, and try again", c.Subject, ids[i].keyFile))
			}
		}
	}
	return problems
}

// convertStore is the remedy for a store that only Java can read.
const convertStore = "convert it with keytool -importkeystore -deststoretype PKCS12 (for a PEM key, use openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES), restart the node, and try again"

// sha1Certificate returns the first certificate of the identity's chain whose SHA-1 signature would have to be verified, or nil.
func (id Identity) sha1Certificate() *x509.Certificate {
	for _, der := range id.Certificate.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil || slices.ContainsFunc(id.trusted, c.Equal) || slices.Equal(c.RawIssuer, c.RawSubject) {
			break
		}
		if certificate.SignedWithSHA1(c) {
			return c
		}
		if slices.ContainsFunc(id.trusted, func(ca *x509.Certificate) bool { return slices.Equal(c.RawIssuer, ca.RawSubject) }) {
			break
		}
	}
	return nil
}
