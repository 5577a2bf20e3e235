package stack

import (
	"weir/infra/internal/config"
	"weir/infra/internal/stackfile"
	"weir/provision/kafka"
)

// Sections renders the config, except for its name, machines and connection settings, as YAML lines indented to
// go under weir:cluster, in the style of a handwritten file. Unset values are omitted, but empty sections such
// as zookeeper are kept.
func (c Config) Sections() ([]byte, error) { return stackfile.Sections(config.Config(c)) }

// AdoptedSections is like Sections, but renders only the zookeeper, kafka and users sections of a cluster that is being
// adopted. It adds explanatory comments and an empty list of topics.
func (c Config) AdoptedSections() ([]byte, error) { return stackfile.AdoptedSections(config.Config(c)) }

// FileOf rebuilds a Pulumi.<stack>.yaml from the config that Pulumi records for each run, which is JSON with
// encrypted secrets.
func FileOf(config []byte, salt string) ([]byte, error) { return stackfile.FileOf(config, salt) }

// Besides returns everything in a Pulumi.<stack>.yaml except weir:cluster, including the secrets and their
// encryption settings. The lines can be appended to a file in which weir:cluster is the last key under config.
// declared reports whether the file contains weir:cluster.
func Besides(file []byte) (lines []byte, declared bool, err error) {
	return stackfile.WithoutCluster(file)
}

// WithMode returns a copy of a Pulumi.<stack>.yaml with kafka.mode changed. The rest of the file, including
// comments, is preserved.
func WithMode(file []byte, mode kafka.Mode) ([]byte, error) { return stackfile.WithMode(file, mode) }

// WithHostKeys returns a copy of a Pulumi.<stack>.yaml with host keys added. keys maps machine names to their
// host keys. The rest of the file, including comments, is preserved.
func WithHostKeys(file []byte, keys map[string]string) ([]byte, error) {
	return stackfile.WithHostKeys(file, keys)
}

// WithUser returns a copy of a Pulumi.<stack>.yaml with a user added. The rest of the file, including comments,
// is preserved. If the users section is in flow style, it returns an error that contains the line to add.
func WithUser(file []byte, name string, u User) ([]byte, error) {
	return stackfile.WithUser(file, name, u)
}

// WithSalt returns a copy of a Pulumi.<stack>.yaml with encryptionsalt added above config. Unlike Pulumi, which
// rewrites the whole file, it preserves the formatting. A file in flow style is returned unchanged.
func WithSalt(file []byte, salt string) []byte { return stackfile.WithSalt(file, salt) }

// WithSecret returns a copy of a Pulumi.<stack>.yaml with a secret taken from saved, a copy of the file in
// which Pulumi has set it. Pulumi drops blank lines and may move comments, so saved itself is only used as a
// fallback if config is in flow style.
func WithSecret(file, saved []byte, key string) []byte { return stackfile.WithSecret(file, saved, key) }

// WithoutSecrets returns a Pulumi.<stack>.yaml with its secrets and salt removed, and the names of those
// secrets. left lists the secrets that could not be removed, because they are not in the format that Pulumi and
// weir write.
func WithoutSecrets(file []byte) (without []byte, names, left []string) {
	return stackfile.WithoutSecrets(file)
}

// ClusterLast moves the secrets and encryptionsalt, which Pulumi appends to a Pulumi.<stack>.yaml, above
// weir:cluster. Lines that users append to the file then belong to the cluster. Pulumi preserves this order. A
// file with an unexpected layout is returned unchanged.
func ClusterLast(file []byte) []byte { return stackfile.ClusterLast(file) }
