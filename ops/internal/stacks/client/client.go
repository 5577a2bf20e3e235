// Package client writes the configuration files that a Kafka client needs to authenticate to a secured cluster.
package client

import (
	"embed"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/google/renameio/v2"
)

// Client holds the values from which a user's client files are generated.
type Client struct {
	User, Password, Mechanism string
	// Bootstrap lists the host:port addresses of the brokers' SASL/SCRAM listener.
	Bootstrap []string
	// Authority is the PEM-encoded CA certificate that signed the brokers' certificates.
	Authority string
	// Topic is a topic that the user may read, or write if Writes is set. Group is a consumer group that
	// the user may join.
	Topic, Group string
	Writes       bool
	// Dir is the absolute path of the output directory.
	Dir string
}

// Brokers returns the bootstrap addresses as a comma-separated list.
func (c Client) Brokers() string { return strings.Join(c.Bootstrap, ",") }

//go:embed files
var files embed.FS

// templates holds the client file templates, with functions that quote user-supplied strings for each format.
var templates = template.Must(template.New("").Funcs(template.FuncMap{
	// jaas double-quotes a value for a JAAS config inside a properties file, which requires doubling each
	// backslash again.
	"jaas": func(text string) string {
		quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text)
		return `"` + strings.ReplaceAll(quoted, `\`, `\\`) + `"`
	},
	"quote": func(text string) string { return fmt.Sprintf("%q", text) },
}).ParseFS(files, "files/*"))

// Write writes the files into the client's directory, which only its owner can read.
func (c Client) Write() ([]string, error) {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.Chmod(c.Dir, 0o700); err != nil { // the directory may already exist with another mode
		return nil, err
	}
	// Make Git ignore the whole directory, in case it is created inside a repository.
	contents := map[string]string{".gitignore": "*\n"}
	for _, t := range templates.Templates() {
		var text strings.Builder
		if err := t.Execute(&text, c); err != nil {
			return nil, err
		}
		contents[strings.TrimSuffix(t.Name(), ".tmpl")] = text.String()
	}
	names := slices.Sorted(maps.Keys(contents))
	for _, name := range names {
		if err := renameio.WriteFile(filepath.Join(c.Dir, name), []byte(contents[name]), 0o600); err != nil {
			return nil, err
		}
	}
	return names[1:], nil
}
