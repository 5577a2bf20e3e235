package config

import "strings"

// Declarations is the content of an included file.
type Declarations struct {
	// Topics lists topics, like `topics` in the stack file.
	Topics []Topic `yaml:"topics"`
	// Users maps each username to its permissions, like `users` in the stack file.
	Users map[string]User `yaml:"users"`
	// Connectors lists connectors, like `connect.connectors` in the stack file.
	Connectors []Connector `yaml:"connectors"`
}

// IncludedFile is a file that the stack file lists under include.
type IncludedFile struct {
	// Name is the path relative to the project directory, with forward slashes.
	Name string
	// Prefixes confines the names that the file may use. It is empty if the file is not confined.
	Prefixes []string
	// Text is the content that was parsed.
	Text []byte
	// Entries maps the path of each topic, user and connector in the Config to its path in the file, such as
	// topics[12] to topics[0].
	Entries map[string]string
}

// DeclaresUser reports whether the file declares a user.
func (f IncludedFile) DeclaresUser(name string) bool { return f.Entries[JoinPath("users", name)] != "" }

// Origin returns the included file that declares the value at a path of the Config, and the value's path in that
// file. The file is nil if the value belongs to the stack file.
func Origin(files []IncludedFile, path string) (file *IncludedFile, local string) {
	for end := len(path); end > 0; end = strings.LastIndexAny(path[:end], ".[") {
		for i := range files {
			if entry, found := files[i].Entries[path[:end]]; found {
				return &files[i], entry + path[end:]
			}
		}
	}
	return nil, path
}
