package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/provision/certificate"
	"weir/provision/hint"
)

// oldCA returns the CA that signs the certificates of new nodes until step 2 of a rotation. It is nil in other phases, and
// if the CA's key is unknown.
func (k *KafkaArgs) oldCA(was *KafkaArgs) *Certificate {
	switch {
	case k.Authority.bundle().Phase() != certificate.Trusted || was.Authority == nil:
		return nil
	case was.Authority.bundle().Phase() == certificate.Trusted:
		return was.OldAuthority
	case was.Authority.PrivateKey == "":
		return nil
	}
	return &Certificate{was.Authority.bundle().Signer(), was.Authority.PrivateKey}
}

// Read refreshes the brokers. An earlier version of weir did not store oldAuthority, so if it left step 1 of a rotation
// unfinished, the old CA is taken from the arguments before that step.
func (k *Kafka) Read(ctx context.Context, req infer.ReadRequest[KafkaArgs, KafkaState]) (infer.ReadResponse[KafkaArgs, KafkaState], error) {
	known, _ := k.appliedArgs(&req.State) // lifecycle.Read reports the error
	for _, was := range known[1:] {
		if req.State.Authority != nil && req.State.OldAuthority == nil {
			req.State.OldAuthority = req.State.oldCA(was)
		}
	}
	return k.lifecycle.Read(ctx, req)
}

// nodeIssuer issues the certificates of nodes for one change.
type nodeIssuer struct {
	k, was *KafkaArgs
	root   string
	now    time.Time
	// trustStores holds the bundle of each working node, by machine. It is empty except in step 1 of a rotation, the only
	// phase in which a node may not trust the CA that signs.
	trustStores map[string]certificate.Bundle
}

func (k *KafkaArgs) nodeIssuer(ctx context.Context, e *Env, was *KafkaArgs, now time.Time) (nodeIssuer, error) {
	i := nodeIssuer{k: k, was: was, root: e.root(), now: now, trustStores: map[string]certificate.Bundle{}}
	bundle := k.Authority.bundle()
	if bundle.Phase() != certificate.Trusted {
		return i, nil
	}
	installed, err := k.installedStores(ctx, e, was)
	for _, s := range k.certified() {
		is, read := installed[s.Machine]
		if !read && k.startsRotation(was) {
			is = nodeStores{ca: *was.Authority, node: was.Certificates[s.Machine]}
		}
		// A node whose certificate has expired, or that belongs to another cluster, accepts no peer whichever CA signs.
		if trusted := is.ca.bundle(); bundle.Contains(trusted.Signer()) && trusted.Accepts(is.node.pair(), now) {
			i.trustStores[s.Machine] = trusted
		}
	}
	return i, err
}

// rejecting returns the other machines whose nodes would reject a node's certificate, sorted.
func (i nodeIssuer) rejecting(s *Server, c Certificate) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(i.trustStores)), func(machine string) bool {
		return machine == s.Machine || i.trustStores[machine].Accepts(c.pair(), i.now)
	})
}

// issue returns a new certificate for a node. Until step 2 of a rotation it prefers the old CA, because neither the nodes
// that have yet to restart nor the clients are known to trust the new one.
func (i nodeIssuer) issue(ctx context.Context, s *Server, names []string) (Certificate, error) {
	if i.k.Authority.bundle().Phase() != certificate.Trusted {
		return i.signedBy(*i.k.Authority, s, names)
	}
	c, unavailable := i.signedByOldCA(s, names)
	if unavailable == nil {
		return c, nil
	}
	c, err := i.signedBy(*i.k.Authority, s, names)
	switch rejecting := i.rejecting(s, c); {
	case err != nil:
		return c, err
	case len(rejecting) > 0 && len(i.was.Brokers) > 0: // without a state, an unreachable node looks like a new one
		return c, hint.Wrap(fmt.Errorf("cannot issue a certificate for %s: the nodes on %s do not trust the new CA yet, and the old CA cannot sign: %s",
			s.Machine, strings.Join(rejecting, ", "), hint.Message(unavailable)),
			"make the old CA available again (docs/clients.md#add-or-replace-a-machine-during-a-rotation), then run `ops up`")
	case i.newCAInUse():
	case i.addsBroker(s):
		return c, hint.Wrap(fmt.Errorf("cannot add machine %s: clients may not trust the new CA yet, and the old CA cannot sign: %s", s.Machine, hint.Message(unavailable)),
			"add the machine after step 2 of the CA rotation (docs/clients.md#rotate-the-ca)")
	default: // refusing a replacement would block step 2, which requires all machines
		warn(ctx, fmt.Sprintf("the certificate for %s will be signed by the new CA, so clients need the bundle from `ops certificate` to connect to it", s.Machine))
	}
	return c, nil
}

func (i nodeIssuer) signedByOldCA(s *Server, names []string) (Certificate, error) {
	if i.k.OldAuthority == nil {
		return Certificate{}, errors.New("its key is not in the stack's state")
	}
	return i.signedBy(*i.k.OldAuthority, s, names)
}

func (i nodeIssuer) signedBy(ca Certificate, s *Server, names []string) (Certificate, error) {
	issued, err := ca.pair().In(i.root).IssueBroker(value(i.k.Chain), s.Address, i.k.Security != nil, i.now, names...)
	return Certificate{issued.Certificate, issued.Key}, err
}

// newCAInUse reports whether clients already have to trust the new CA, because a node has one of its certificates.
func (i nodeIssuer) newCAInUse() bool {
	signer := certificate.Bundle(i.k.Authority.bundle().Signer())
	return slices.ContainsFunc(slices.Collect(maps.Values(i.was.Certificates)), func(c Certificate) bool { return signer.Accepts(c.pair(), i.now) })
}

// addsBroker reports whether a node is a further broker of a cluster that clients already connect to over TLS.
func (i nodeIssuer) addsBroker(s *Server) bool {
	hasID := func(other *Server) bool { return other.ID == s.ID }
	return len(i.was.Brokers) > 0 && len(i.was.Certificates) > 0 && slices.ContainsFunc(i.k.servers(), hasID) && !slices.ContainsFunc(i.was.servers(), hasID)
}
