package connect

import (
	"context"
	"encoding/pem"
	"fmt"
	"time"

	"weir/provision/connect/rest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// caFile holds the key and the certificate of the REST API's CA, so that they survive the loss of the state. Root on a
// worker's machine already has full control of the API.
const caFile = "/etc/weir/connect/rest-ca.pem"

func (s Spec) caName() string { return "Connect in " + s.Cluster }

// caFiles returns caFile, or nothing until the CA has been created.
func (s Spec) caFiles() []machine.File {
	if s.CAKey == "" {
		return nil
	}
	return []machine.File{{Path: caFile, Owner: "root", Group: "root", Mode: 0o600, Content: s.CAKey + s.CA, Secret: true}}
}

// Certify returns the CA of the REST API and each worker's certificate, by machine. It creates a CA if previousCA is
// nil, and keeps the previous certificates that are still valid.
func Certify(s Spec, previousCA *certificate.Pair, previous map[string]certificate.Pair, now time.Time) (ca certificate.Pair, issued map[string]certificate.Pair, err error) {
	if previousCA != nil {
		ca = *previousCA
	} else if ca, err = certificate.NewCA(s.caName(), now); err != nil {
		return ca, nil, err
	}
	issued = map[string]certificate.Pair{}
	for _, w := range s.Workers {
		pair := previous[w.Machine]
		if !pair.Serves(ca.Certificate, w.Address, now) {
			if pair, err = ca.Issue(w.Address, now); err != nil {
				return ca, nil, err
			}
		}
		issued[w.Machine] = pair
	}
	return ca, issued, nil
}

// InstalledCertificates returns the arguments of [Certify] for a state that has no CA, as read from the workers' machines. It
// ignores machines that are unreachable or have no worker, so the CA is nil for a new cluster.
func InstalledCertificates(ctx context.Context, s Spec, workers []rest.Worker) (ca *certificate.Pair, issued map[string]certificate.Pair) {
	type installed struct{ ca, own certificate.Pair }
	issued = map[string]certificate.Pair{}
	for i, is := range parallel.Map(workers, func(w rest.Worker) installed {
		return installed{readPair(ctx, w.On, caFile), readPair(ctx, w.On, rest.IdentityFile)}
	}) {
		if ca == nil && is.ca.Check() == nil && certificate.IsOf(is.ca.Certificate, s.caName()) {
			ca = &is.ca
		}
		if is.own.Check() == nil {
			issued[workers[i].Machine] = is.own
		}
	}
	return ca, issued
}

// readPair returns the key and the certificate at the start of a file, or an empty pair if it cannot be read.
func readPair(ctx context.Context, r remote.Runner, path string) certificate.Pair {
	text, _ := readCredentials(ctx, r, path) // the plan reports a machine that cannot be read
	key, others := pem.Decode(text)
	if cert, _ := pem.Decode(others); key != nil && cert != nil {
		return certificate.Pair{Key: string(pem.EncodeToMemory(key)), Certificate: string(pem.EncodeToMemory(cert))}
	}
	return certificate.Pair{}
}

// maxCredentialsBytes limits a file with a key and its certificates, which has a few kilobytes.
const maxCredentialsBytes = 1 << 20

// readCredentials returns the content of a private file, or nothing if it does not exist.
func readCredentials(ctx context.Context, r remote.Runner, path string) ([]byte, error) {
	script := fmt.Sprintf("[ ! -e %[1]s ] || cat %[1]s\n", remote.Quote(path))
	res, err := r.Run(ctx, remote.Script{Step: "read the Connect worker's certificates", Text: script, Root: true, Limit: maxCredentialsBytes})
	return res.Stdout, err
}
