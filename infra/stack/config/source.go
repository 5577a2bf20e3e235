package config

import "os"

// Source holds the inputs for parsing a Config.
type Source struct {
	// Stack is the name of the stack, which is also the default cluster name.
	Stack string
	// Cluster is the value of weir:cluster, in YAML or JSON.
	Cluster []byte
	Secrets Secrets
	// Passwords maps usernames to their configured passwords.
	Passwords map[string]Secret
	// KafkaSecrets maps Kafka settings to their secret values. It is nil if the secrets are unknown.
	KafkaSecrets map[string]Secret
	// Root is the project directory, against which relative paths are resolved.
	Root string
	// Home is the directory that ~ expands to. If it is empty, paths that start with ~ are rejected.
	Home string
	// JobPorts maps the stack's existing jobs to their metrics ports, which they keep.
	JobPorts map[string]int
	// Exists reports whether a file is readable. If it is nil, every file is assumed to exist.
	Exists func(path string) bool
	// Offline parses a file that may not be trusted. The parser then opens no key, archive or lock file, and ignores
	// ssh.config, which can run commands. The Config can be checked and compared, but not applied.
	Offline bool
	// ReadIncluded returns the content of an included file, given its clean, slash-separated path in the project. The
	// error for a missing file wraps fs.ErrNotExist. If it is nil, the files are read from Root.
	ReadIncluded func(name string) ([]byte, error)
	// Unpinned allows machines whose host keys are not known yet.
	Unpinned bool
	// Unknown lists the paths of the values that are placeholders, because a preview does not know them yet.
	Unknown []string
	// Without lists machines to exclude, as if they were not in the config.
	Without []string
}

// Readable reports whether a file can be opened.
func Readable(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	_ = f.Close()
	return true
}
