// Package applied defines the record of a stack's configuration that each successful update stores in the state.
//
// Referenced files and secrets are not recorded. During a repair, the provider compares the inputs that they yield with the
// previous ones, which also works for older states. A repair marks the state before it begins, so that it can resume itself
// but no other update.
package applied

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/provision/workstation/secretref"
)

// The stack outputs. The record is secret, because settings and job arguments can contain passwords too. Its digest is
// not, so that most stack files can be compared with it without deriving the key.
const (
	Output       = "weir:applied"
	DigestOutput = "weir:appliedDigest"
)

// Version is the version of the record's format.
const Version = 1

// Encrypted is the value of a key in [Record.Config] whose plaintext is in [Record.Secrets].
const Encrypted = `{"secure":""}`

// Record holds the keys of a stack's configuration that weir's program reads.
type Record struct {
	Version int `json:"version"`
	// Config maps keys with their namespace to their values. weir:cluster contains the entries of the included files, and
	// secret references are unresolved.
	Config map[string]json.RawMessage `json:"config"`
	// Secrets maps keys without their namespace to their plaintexts.
	Secrets map[string]string `json:"secrets,omitempty"`
}

// New returns the record of a config. cluster is its JSON, with the included files merged. lookup returns the value of
// another key, which has no namespace, or "" if it is not set.
func New(c config.Config, cluster string, lookup func(key string) (value string, encrypted bool)) Record {
	r := Record{Version, map[string]json.RawMessage{config.Namespace + config.KeyCluster: canonical(cluster)}, map[string]string{}}
	for _, key := range slices.Concat(config.SecretKeys(), catalog.UsedSecrets(c)) {
		value, encrypted := lookup(key)
		if ref, _ := secretref.FromConfig(value); !encrypted && ref != (secretref.Reference{}) {
			r.Config[config.Namespace+key] = canonical(value)
		} else if value != "" {
			r.Config[config.Namespace+key], r.Secrets[key] = json.RawMessage(Encrypted), value
		}
	}
	return r
}

// canonical sorts the keys of a JSON value. It encodes any other text as a string.
func canonical(text string) json.RawMessage {
	var value any
	d := json.NewDecoder(bytes.NewBufferString(text))
	d.UseNumber()
	if d.Decode(&value) != nil {
		value = text
	}
	sorted, _ := json.Marshal(value) // it was decoded from JSON
	return sorted
}

// ConfigJSON returns Config in the form that Pulumi stores in a stack's history.
func (r Record) ConfigJSON() []byte {
	text, _ := json.Marshal(r.Config) // its values are valid JSON
	return text
}

// Digest identifies the record, apart from the values of its secrets.
func (r Record) Digest() string { return fmt.Sprintf("%x", sha256.Sum256(r.ConfigJSON())) }
