package stacks

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"weir/infra/stack/config"
	"weir/ops/internal/access/issued"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/stacks/client"
	"weir/provision/inventory"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

const (
	day = 24 * time.Hour
	// defaultDays and maxDays are validity periods of a client certificate. The default is short because Kafka cannot revoke one.
	defaultDays = 365
	maxDays     = int(certificate.MaxUserValidity / day)
	// issueTimeout allows for a signing command, which may take a minute, in addition to a change of the cluster.
	issueTimeout = time.Minute + app.ChangeTimeout
)

// addCertificate issues a certificate, records it in the cluster, and returns notes for the user. A certificate that could not
// be recorded is discarded, so that the list of certificates is complete.
func (a commands) addCertificate(ctx context.Context, c *client.Client, f clientFlags) (notes []string, err error) {
	request, err := f.request(a.Console.In, c.Dir)
	if err != nil {
		return nil, exit.Usage(err)
	}
	s, err := a.openForSigning(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.CreateDir(); err != nil {
		return nil, err
	}
	err = a.WithSession(ctx, issueTimeout, func(ctx context.Context, session *opsconn.Session) error {
		rotation := s.Project.State(s.Name).CARotation(session.Cluster, "")
		if rotation != nil && rotation.Phase == certificate.Trusted && !rotation.Complete {
			return hint.Wrap(errors.New("cannot issue a certificate: a CA rotation has started, but not every broker trusts the new CA yet"), "run `ops up`")
		}
		ca, err := signingCA(ctx, session, s.Project.Root, s.Config)
		if err != nil {
			return err
		}
		leaf, err := a.issue(ctx, session, c, ca, request, time.Duration(f.days)*day)
		if err == nil {
			notes = certificateNotes(*c, leaf, ca.Delegates() && f.changed("days"), session.Cluster.Users)
		}
		return err
	})
	return notes, err
}

// openForSigning opens the stack. A Cluster resource has no stack file, so its config then holds only the CA's settings
// from the state.
func (a commands) openForSigning(ctx context.Context) (*app.OpenedStack, error) {
	opened, err := a.Open(ctx)
	if !errors.As(err, new(*drive.ComponentError)) {
		return opened, err
	}
	s, err := a.projectStack()
	if err != nil {
		return nil, err
	}
	var tls config.TLS
	tls.Authority, tls.Sign = s.Project.State(s.Name).ExternalCA()
	return &app.OpenedStack{Stack: s, Config: config.Config{Kafka: &config.Kafka{TLS: &tls}}}, nil
}

// request returns the request that --csr names, or nil if ops is to generate a key in dir.
func (f clientFlags) request(stdin io.Reader, dir string) (*x509.CertificateRequest, error) {
	if !f.changed("csr") {
		return nil, client.CheckKey(dir)
	}
	name, from := "standard input", stdin
	if f.csr != "-" {
		file, err := os.Open(f.csr)
		if err != nil {
			return nil, fmt.Errorf("--csr: %w", err)
		}
		defer file.Close()
		name, from = f.csr, file
	}
	text, err := io.ReadAll(io.LimitReader(from, certificate.MaxRequestBytes+1))
	if err != nil {
		return nil, fmt.Errorf("--csr: %w", err)
	}
	request, err := certificate.ParseRequest(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return request, nil
}

// issue sets the client's certificate, and records it. request may be nil.
func (a commands) issue(ctx context.Context, s *opsconn.Session, c *client.Client, ca certificate.Pair, request *x509.CertificateRequest, validFor time.Duration) (leaf *x509.Certificate, err error) {
	var pair certificate.Pair
	now := a.Console.Now()
	if request == nil {
		pair, err = ca.IssueUserFor(c.User, validFor, now)
	} else {
		pair, err = ca.SignUser(request, c.User, validFor, now)
	}
	if err != nil {
		return nil, err
	}
	pair.Certificate = pair.Complete(c.Authority)
	leaf, leafErr := certificate.Parse(pair.Certificate)
	issuer, issuerErr := certificate.Parse(ca.Certificate)
	if err := errors.Join(leafErr, issuerErr); err != nil {
		return nil, err
	}
	renews := ""
	if old := client.Installed(c.Dir); old != nil {
		renews = issued.Serial(old)
	}
	if err := issued.Add(ctx, s, leaf, issuer, renews, now); err != nil {
		return nil, hint.Wrap(err, "no files were written; check the cluster with `ops status`, then run this command again")
	}
	c.Certificate = &pair
	return leaf, nil
}

// signingCA returns the CA that signs the cluster's new certificates: the one in the stack file, or else the one that weir
// generated. The key of the latter is read from the brokers' machines, so any operator can issue certificates.
func signingCA(ctx context.Context, s *opsconn.Session, root string, config config.Config) (certificate.Pair, error) {
	k := s.Cluster.Kafka
	signer := certificate.Bundle(k.TLS.Authority).Signer()
	if config.Kafka != nil && config.Kafka.TLS != nil && config.Kafka.TLS.Authority != "" {
		return externalCA(root, *config.Kafka.TLS, signer)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ca, errs := parallel.First(slices.Sorted(maps.Keys(k.Brokers)), func(machine string) (certificate.Pair, error) {
		files, err := login.Machine{Runner: s.On(machine), Config: k.ConfigFile}.Files(ctx)
		ca := certificate.Pair{Certificate: signer, Key: files.CAKey}
		if err == nil && ca.Check() != nil {
			err = fmt.Errorf("machine %s does not have it", machine)
		}
		return ca, err
	})
	if errs == nil {
		return ca, nil
	}
	return certificate.Pair{}, hint.Wrap(fmt.Errorf("cannot read the key of the cluster's CA from any broker's machine: %w", errs[0]), "run `ops repair`")
}

// externalCA loads the CA in kafka.tls.authority, which must be the one that the cluster uses.
func externalCA(root string, tls config.TLS, signer string) (certificate.Pair, error) {
	ca, _, err := certificate.LoadExternalCA(root, tls.Authority, tls.Sign)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return ca, hint.Wrap(fmt.Errorf("kafka.tls.authority: %w", err), "run this command on a host that has the CA file; with --csr, the user's key need not be on that host")
	case err != nil:
		return ca, fmt.Errorf("kafka.tls.authority: %w", err)
	case ca.Certificate != signer:
		return ca, hint.Wrap(fmt.Errorf("the cluster does not use the CA in %s yet", tls.Authority), "run `ops up`")
	}
	return ca.In(root), nil
}

// certificateNotes describes a new certificate, and the steps that remain.
func certificateNotes(c client.Client, leaf *x509.Certificate, ignoredDays bool, users []inventory.User) []string {
	notes := []string{fmt.Sprintf("issued certificate %s for %s, valid until %s", issued.Serial(leaf), leaf.Subject, leaf.NotAfter.UTC().Format(time.DateOnly))}
	if ignoredDays {
		notes = append(notes, "--days had no effect, because kafka.tls.sign chooses the validity period")
	}
	if certificate.Allows(leaf, x509.ExtKeyUsageServerAuth) {
		notes = append(notes, "kafka.tls.sign made the certificate valid for servers too; use a profile with only clientAuth for subjects with OU=users")
	}
	if c.Certificate.Key == "" {
		notes = append(notes, "put the private key into the directory as key.pem; for Java clients, then run this there: "+c.KeyStoreCommand())
	}
	if slices.ContainsFunc(users, func(u inventory.User) bool { return u.Name == c.User && u.Password }) {
		notes = append(notes, "the user's password still works; once all of its clients use a certificate, revoke it with `ops up`")
	}
	return notes
}
