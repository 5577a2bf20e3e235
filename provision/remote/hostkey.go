package remote

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// maxPinned limits the size of the pinned keys in bytes. A machine has only a few keys.
const maxPinned = 64 << 10

// plainAlgorithms are the host key algorithms for non-certificate keys, in order of preference. SHA-1
// ("ssh-rsa") and DSA are excluded.
var plainAlgorithms = []string{
	ssh.KeyAlgoED25519,
	ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521,
	ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256,
}

// verifier verifies a machine's host key.
type verifier struct {
	callback ssh.HostKeyCallback
	// algorithms lists the algorithms of the expected keys first. Otherwise a machine with several keys could
	// offer one that we do not know, which would look like an attack (golang/go#29286). The remaining
	// algorithms are included so that a change of key type is reported as a mismatch that shows the offered
	// key.
	algorithms []string
}

func newVerifier(h Host, o *options) (v verifier, err error) {
	if v, err = expectedVerifier(h, o); err == nil {
		v.callback, err = refuseRevoked(h.RevokedHostKeys, v.callback)
	}
	return v, err
}

// expectedVerifier returns the verifier for the Host's configured method. Pinned keys take precedence over
// known_hosts.
func expectedVerifier(h Host, o *options) (verifier, error) {
	switch {
	case strings.TrimSpace(h.HostKey) != "":
		return pinnedVerifier(h.HostKey)
	case h.KnownHosts != "":
		return knownHostsVerifier(h, o)
	case h.InsecureIgnoreHostKey:
		o.log.Warn("host key is NOT verified: the connection is vulnerable to man-in-the-middle attacks",
			"machine", h.label(), "address", h.hostport())
		// Explicit opt-in that is documented and logs a warning.
		return verifier{callback: ssh.InsecureIgnoreHostKey(), algorithms: plainAlgorithms}, nil
	}
	return verifier{}, ErrNoHostKey
}

func pinnedVerifier(text string) (verifier, error) {
	keys, err := parsePinned(text)
	if err != nil {
		return verifier{}, fmt.Errorf("hostKey: %w", err)
	}
	var types, expected []string
	for _, key := range keys {
		types = append(types, key.Type())
		expected = append(expected, fingerprint(key))
	}
	callback := func(_ string, _ net.Addr, offered ssh.PublicKey) error {
		if contains(keys, offered) {
			return nil
		}
		return &HostKeyError{Offered: fingerprint(offered), Expected: expected}
	}
	return verifier{callback: callback, algorithms: knownFirst(types)}, nil
}

// knownFirst returns the host key algorithms with those of the known key types first.
func knownFirst(types []string) []string {
	var algorithms []string
	for _, t := range slices.Concat(types, plainAlgorithms) {
		for _, a := range algorithmsOf(t) {
			if !slices.Contains(algorithms, a) {
				algorithms = append(algorithms, a)
			}
		}
	}
	return algorithms
}

// algorithmsOf returns the signature algorithms for a key type. For RSA keys, only SHA-2 is allowed.
func algorithmsOf(keyType string) []string {
	if keyType == ssh.KeyAlgoRSA {
		return []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
	}
	return []string{keyType}
}

func fingerprint(key ssh.PublicKey) string {
	return key.Type() + " " + ssh.FingerprintSHA256(key)
}

// CheckHostKey returns an error if text is not a valid value for Host.HostKey.
func CheckHostKey(text string) error {
	_, err := parsePinned(text)
	return err
}

// parsePinned parses one public key per line. It accepts the formats that users are likely to paste:
// authorized_keys ("type key comment") and ssh-keyscan ("host type key").
func parsePinned(text string) ([]ssh.PublicKey, error) {
	if len(text) > maxPinned {
		return nil, &LimitError{What: "list of pinned keys", Limit: maxPinned}
	}
	keys, err := parseKeys(text)
	if err == nil && len(keys) == 0 {
		return nil, errors.New("no keys found; expected lines such as \"ssh-ed25519 AAAA...\"")
	}
	return keys, err
}

func parseKeys(text string) (keys []ssh.PublicKey, err error) {
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		key, err := parsePinnedLine(strings.Fields(line))
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func parsePinnedLine(fields []string) (ssh.PublicKey, error) {
	if strings.HasPrefix(fields[0], "@") {
		return nil, fmt.Errorf("marker %q is not supported for pinned keys; use a known_hosts file", fields[0])
	}
	for start := range min(2, len(fields)-1) {
		blob, err := base64.StdEncoding.DecodeString(fields[start+1])
		if err != nil {
			continue
		}
		key, err := ssh.ParsePublicKey(blob)
		if err != nil || key.Type() != fields[start] {
			continue
		}
		if _, isCertificate := key.(*ssh.Certificate); isCertificate {
			return nil, errors.New("a certificate cannot be pinned; use a known_hosts file with @cert-authority")
		}
		return key, nil
	}
	return nil, errors.New("invalid public key; expected a line such as \"ssh-ed25519 AAAA...\"")
}
