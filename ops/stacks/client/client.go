// Package client writes what a client needs to use a closed cluster as one of its users.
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

// Client has what the files for clients of a user are made from.
type Client struct {
	User, Password, Mechanism string
	// Bootstrap are the brokers' addresses for clients with a password, host:port.
	Bootstrap []string
	// Authority is the certificate by which the brokers are known, in PEM.
	Authority string
	// Topic is a topic that the user may read, or write if Writes is set. Group is a consumer group that
	// the user may join.
	Topic, Group string
	Writes       bool
	// Dir is the directory of the files, an absolute path.
	Dir string
}

// Brokers returns the addresses, apart by commas.
func (c Client) Brokers() string { return strings.Join(c.Bootstrap, ",") }

//go:embed files
var files embed.FS

// templates writes texts of a person in the way of each language.
var templates = template.Must(template.New("").Funcs(template.FuncMap{
	// jaas is a value in double quotes within a properties file, where each backslash stands for two.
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
	if err := os.Chmod(c.Dir, 0o700); err != nil { // it may have been there
		return nil, err
	}
	// Git passes over the whole directory: somebody may make it in a project.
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
