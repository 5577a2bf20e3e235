package connect

import (
	"context"
	"encoding/pem"
	"fmt"
	"time"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine/properties"
	"weir/provision/remote"
)

// CheckCertificates returns an error if a worker's REST certificate, or its certificate for the brokers, should have
// been renewed by now.
func CheckCertificates(ctx context.Context, r remote.Runner, now time.Time) error {
	for _, path := range []string{rest.IdentityFile, connector.ClientFile} {
		text, err := readCredentials(ctx, r, path)
		if err != nil {
			return err
		}
		if path == connector.ClientFile {
			settings, err := properties.Parse(string(text))
			if err != nil {
				return fmt.Errorf("cannot parse %s", path) // the cause could quote a secret
			}
			text = []byte(settings["ssl.keystore.certificate.chain"])
		}
		block, others := pem.Decode(text)
		for block != nil && block.Type != "CERTIFICATE" {
			block, others = pem.Decode(others)
		}
		if block == nil { // the worker is not installed, or has no client certificate
			continue
		}
		leaf, err := certificate.Parse(string(pem.EncodeToMemory(block)))
		if err != nil {
			return fmt.Errorf("cannot parse the certificate in %s: %w", path, err)
		}
		if certificate.ValidityOf(leaf).Reached(certificate.OverdueThreshold(), now) {
			return fmt.Errorf("the certificate in %s expires on %s", path, leaf.NotAfter.Format(time.DateOnly))
		}
	}
	return nil
}
