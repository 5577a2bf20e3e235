package backup

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
)

const (
	// SecretPrefix precedes a backup's name in the secret for its S3 key, and the id in the secret for an encryption key.
	SecretPrefix = Component + "."
	// NoKey takes the place of a key id for the objects that were written without encryption.
	NoKey = "none"
)

// keyID is longer than any name of a backup.
var keyID = regexp.MustCompile(`^key-[0-9a-f]{20}$`)

// IsKeyID reports whether a name has the form of an encryption key's id.
func IsKeyID(name string) bool { return keyID.MatchString(name) }

// KeyOf returns the id of the encryption key in the secret with the given name, or "" for any other secret.
func KeyOf(secret string) string {
	if id, ok := strings.CutPrefix(secret, SecretPrefix); ok && IsKeyID(id) {
		return id
	}
	return ""
}

// CheckSecret rejects any value for an encryption key's secret other than that key, so that a key is never overwritten. It
// accepts all other secrets.
func CheckSecret(secret, value string) error {
	if id := KeyOf(secret); id != "" && id != fmt.Sprintf("key-%.10x", sha256.Sum256([]byte(strings.TrimSpace(value)))) {
		return fmt.Errorf("the value of secret %s is not the encryption key with that id; a new key needs its own secret (docs/backup-storage.md#rotate-the-key)", secret)
	}
	return nil
}
