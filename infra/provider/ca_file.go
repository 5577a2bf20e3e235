package provider

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/provision/hint"
)

// caFile returns the path of the file that stores a cluster's CA, next to the project's other keys. Clients
// trust this CA, so the file is kept as long as the cluster's data, even without the state. The path is ""
// outside a project that ops has initialized.
func (e *Env) caFile(cluster string) string {
	if e == nil || e.Runs == nil || e.Runs.Root == "" || cluster == "" || strings.ContainsAny(cluster, `/\`) || strings.HasPrefix(cluster, ".") {
		return ""
	}
	return filepath.Join(e.Runs.Root, ".weir", cluster, "authority.pem")
}

// storedCA returns the CA of an earlier cluster with the same data, or nil if
// there is none.
func (e *Env) storedCA(cluster string) (*Certificate, error) {
	file := e.caFile(cluster)
	text, err := os.ReadFile(file)
	if file == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	stored := parseCertificateFile(string(text))
	if err := stored.pair().Check(); err != nil {
		return nil, hint.Wrap(fmt.Errorf("invalid CA file %s: %w", file, err),
			"restore it from a backup, or delete it to generate a new CA, which you must then distribute to all clients")
	}
	return &stored, nil
}

// storeCA writes the CA file, readable only by its owner, unless it already contains this CA.
func (e *Env) storeCA(cluster string, c Certificate) error {
	file, text := e.caFile(cluster), c.PrivateKey+c.Certificate
	if is, err := os.ReadFile(file); file == "" || err == nil && string(is) == text {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	part, err := os.CreateTemp(filepath.Dir(file), "authority-") // which only its owner reads
	if err != nil {
		return err
	}
	_, err = part.WriteString(text)
	if err = errors.Join(err, part.Sync(), part.Close()); err == nil {
		err = os.Rename(part.Name(), file)
	}
	if err != nil {
		os.Remove(part.Name())
	}
	return err
}

// syncCAFile updates the file after a successful change. Once weir's CA has been dropped in favor of the user's
// own, the file is removed, so that a later cluster on the same data does not trust that CA again.
func (e *Env) syncCAFile(k *KafkaArgs) error {
	if k.TLS == nil || k.Authority == nil {
		return nil
	}
	if !k.Authority.pair().Kept() {
		return e.storeCA(k.Cluster, *k.Authority)
	}
	stored, err := e.storedCA(k.Cluster)
	if err != nil || stored == nil || k.Authority.bundle().Contains(stored.bundle().Signer()) {
		return err
	}
	return os.Remove(e.caFile(k.Cluster))
}

// Delete removes the brokers. Their CA is kept if their data is kept.
func (k *Kafka) Delete(ctx context.Context, req infer.DeleteRequest[KafkaState]) (infer.DeleteResponse, error) {
	res, err := k.lifecycle.Delete(ctx, req)
	if err == nil {
		err = k.env.releaseCA(&req.State.KafkaArgs)
	}
	return res, err
}

// releaseCA keeps the CA of deleted brokers, or removes it together with their data.
func (e *Env) releaseCA(k *KafkaArgs) error {
	if k.Authority == nil {
		return nil
	}
	if !e.dataGoes(k) {
		if k.Authority.pair().Kept() {
			return nil
		}
		return e.storeCA(k.Cluster, *k.Authority)
	}
	if err := os.Remove(e.caFile(k.Cluster)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// parseCertificateFile reads a file with a key and its certificate.
func parseCertificateFile(text string) Certificate {
	at := max(0, strings.Index(text, "-----BEGIN CERTIFICATE"))
	return Certificate{Certificate: text[at:], PrivateKey: text[:at]}
}
