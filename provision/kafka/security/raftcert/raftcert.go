// Package raftcert tracks the certificates that the Raft client of a running Kafka node loaded, and decides when the node
// must restart.
//
// Listeners reload their key store and trust store, but the Raft client of every broker and controller keeps the ones
// that the process started with (KAFKA-20025). Established connections hide an expired certificate until a controller
// failover, which then breaks the quorum.
//
// This package is not part of weir's public API.
package raftcert

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"time"

	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// Node is a broker or controller on a machine. As a [machine.RestartCheck], it restarts the node before the certificate that
// its Raft client loaded expires.
type Node struct {
	// Unit is its systemd unit, and Config the path of its properties file.
	Unit, Config string
}

// Script implements [machine.RestartCheck].
func (n Node) Script() string { return Script([]Node{n}) }

// Read implements [machine.RestartCheck].
func (n Node) Read(_ context.Context, _ remote.Runner, lines []string) (machine.RestartReason, error) {
	r := Parse(lines)[n.Unit]
	return func(replaced map[string]string) string { return r.WithKeyStore(replaced[r.KeyStore]).RestartReason() }, nil
}

// Report describes the Raft client of one running node.
type Report struct {
	// Now is the machine's clock.
	Now time.Time
	// Validity covers the loaded certificate chain, so NotAfter is the restart deadline. It is zero if the node presents no
	// certificate or the key store is unreadable.
	Validity certificate.Validity
	// Estimated is true if the key store was replaced before it could be recorded. Validity is then a conservative estimate
	// from the start time.
	Estimated bool
	// TrustChanged is true if the trust store on disk holds other certificates than the loaded one.
	TrustChanged bool
	// TrustUnknown is true if the trust store was replaced before it could be recorded. It may have been rewritten with
	// the same certificates, so this does not cause a restart.
	TrustUnknown bool
	// KeyStore is the path of the key store; empty if it is not set, or the controllers do not ask for certificates.
	KeyStore string

	loaded, onDisk *x509.Certificate
}

// Parse reads the output of [Script] and returns the reports by unit. Malformed lines are ignored.
func Parse(lines []string) map[string]Report {
	reports := map[string]Report{}
	for _, line := range lines {
		f := reply.Fields(line)
		if len(f) != 10 || unixTime(f[1]).IsZero() {
			continue
		}
		reports[f[0]] = Report{
			Now: unixTime(f[1]), Validity: certificate.Validity{NotBefore: unixTime(f[2]), NotAfter: unixTime(f[3])},
			Estimated: f[4] == "1", TrustChanged: f[5] == "1", KeyStore: f[6], loaded: decode(f[7]), onDisk: decode(f[8]),
			TrustUnknown: f[9] == "1",
		}
	}
	return reports
}

// maxUnixTime is the end of the year 9999, the latest time in a certificate or in JSON.
const maxUnixTime = 253402300799

func unixTime(s string) time.Time {
	seconds, err := strconv.ParseInt(s, 10, 64)
	if err != nil || seconds <= 0 || seconds > maxUnixTime {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

func decode(s string) *x509.Certificate {
	der, _ := base64.StdEncoding.DecodeString(s) // invalid input fails to parse below
	c, _ := x509.ParseCertificate(der)
	return c
}

// WithKeyStore returns the report as it will be once the key store has been replaced with this PEM content.
func (r Report) WithKeyStore(content string) Report {
	for block, rest := pem.Decode([]byte(content)); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			r.onDisk = c
			break
		}
	}
	return r
}

// Unreadable reports whether the node has a key store whose certificates could not be read.
func (r Report) Unreadable() bool { return r.KeyStore != "" && r.Validity.NotAfter.IsZero() }

// Reached reports whether the restart deadline is within the threshold.
func (r Report) Reached(t certificate.Threshold) bool {
	return !r.Validity.NotAfter.IsZero() && r.Validity.Reached(t, r.Now)
}

// Renewed reports whether a restart would load another certificate, or establish which one is loaded.
func (r Report) Renewed() bool {
	return r.loaded != nil && r.onDisk != nil && (r.Estimated || !r.loaded.Equal(r.onDisk))
}

// Stale reports whether the loaded certificate has expired, and a restart would load a renewed one.
func (r Report) Stale() bool {
	return r.Renewed() && r.Now.After(r.Validity.NotAfter) && !r.Unreadable()
}

// RestartReason returns why the node should restart now, or "" if it need not or a restart would not help.
// A new issuer counts immediately, because the old one may be dropped from the controllers' trust stores next.
func (r Report) RestartReason() string {
	switch {
	case r.TrustChanged:
		return "the trust store changed, and the node's Raft client loads it only at startup"
	case !r.Renewed():
		return ""
	case r.Reached(certificate.RenewalThreshold()):
		return r.Expiry()
	case !slices.EqualFunc(issuer(r.loaded), issuer(r.onDisk), bytes.Equal):
		return "the certificate has a new issuer, and the node's Raft client loads it only at startup"
	}
	return ""
}

func issuer(c *x509.Certificate) [][]byte { return [][]byte{c.RawIssuer, c.AuthorityKeyId} }

// Expiry describes the restart deadline.
func (r Report) Expiry() string {
	verb := "expires"
	switch expired := r.Now.After(r.Validity.NotAfter); {
	case r.Estimated && expired:
		verb = "may have expired as early as"
	case r.Estimated:
		verb = "may expire as early as"
	case expired:
		verb = "expired"
	}
	return fmt.Sprintf("the certificate that the node's Raft client loaded at startup %s %s", verb, r.Deadline())
}

// Deadline formats the restart deadline.
func (r Report) Deadline() string { return r.Validity.NotAfter.Format("2006-01-02 15:04 MST") }
