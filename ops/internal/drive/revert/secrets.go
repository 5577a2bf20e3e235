package revert

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// secretPrefix marks the fingerprint of an encrypted value, which is compared but never printed.
	secretPrefix = "\x00secret:"
	// unknownSecret is the value of a hidden secret whose fingerprint was not recorded.
	unknownSecret = secretPrefix

	fingerprintDigits = 8
	// maxFingerprints keeps a message below 10 kB, because it is passed as a command-line argument.
	maxFingerprints = 500
)

func fingerprint(text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))[:fingerprintDigits]
}

// Message returns the message for an update with a stack file, or "" if the file has no secrets or is invalid. It holds the
// fingerprints of their keys and ciphertexts, because the Pulumi CLI shows the secrets in a history only if it decrypts them all.
func Message(file []byte) string {
	s, _ := parseFile(file)
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if value, secret := strings.CutPrefix(s[key], secretPrefix); secret && len(pairs) < maxFingerprints {
			pairs = append(pairs, fingerprint(key)+"="+value)
		}
	}
	if len(pairs) == 0 {
		return ""
	}
	return "ops up; fingerprints of the encrypted secrets: " + strings.Join(pairs, " ")
}

// addHidden adds the secrets that the backend has omitted from an update's configuration.
func (s settings) addHidden(u Update) {
	for _, key := range u.Hidden {
		_, rest, _ := strings.Cut(u.Message, " "+fingerprint(key)+"=")
		s[key] = secretPrefix + rest[:min(len(rest), fingerprintDigits)]
	}
}
