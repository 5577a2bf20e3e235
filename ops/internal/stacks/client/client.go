// Package client writes the configuration files that a Kafka client needs to authenticate to a secured cluster.
package client

import (
	"embed"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/google/renameio/v2"

	"weir/provision/inventory"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine/properties"
)

// Client holds the values from which a user's client files are generated.
type Client struct {
	// User and Password are the SCRAM credentials, or the id and secret of an OAuth client. Mechanism is the SCRAM mechanism.
	// With a certificate, Write chooses Password, which then protects the key store.
	User, Password, Mechanism string
	// Certificate is set for mTLS. It has no key if the user has their own.
	Certificate *certificate.Pair
	// OAuth is set for OAuth.
	OAuth *inventory.OAuth
	// Bootstrap lists the host:port addresses of a listener that accepts the credentials.
	Bootstrap []string
	// Authority is the PEM-encoded CA certificate that signed the brokers' certificates.
	Authority string
	// Topic is the topic of the examples. They write a record to it if Writes is set, and read one if Reads is set.
	Topic         string
	Writes, Reads bool
	// Group is a consumer group that the user may join. It is empty if the user has no such group.
	Group string
	// Dir is the absolute path of the output directory.
	Dir string
}

// Brokers returns the bootstrap addresses as a comma-separated list.
func (c Client) Brokers() string { return strings.Join(c.Bootstrap, ",") }

// ScopeSetting returns the scope for librdkafka and Java. Neither has a setting for the audience, but both append the
// scope to the request's form without encoding it. An empty scope counts as omitted (RFC 6749, 3.2).
func (c Client) ScopeSetting() string {
	if !c.OAuth.RequestAudience {
		return c.OAuth.Scope
	}
	return url.QueryEscape(c.OAuth.Scope) + "&audience=" + url.QueryEscape(c.OAuth.Audience)
}

//go:embed files
var files embed.FS

// templates holds the client file templates, with functions that quote user-supplied strings for each format.
var templates = template.Must(template.New("").Funcs(template.FuncMap{
	// jaas double-quotes a value for a JAAS config inside a properties file, which has its own escapes.
	"jaas": func(text string) string {
		quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text)
		return `"` + properties.EscapeValue(quoted) + `"`
	},
	"property": properties.EscapeValue,
	"quote":    func(text string) string { return fmt.Sprintf("%q", text) },
}).ParseFS(files, "files/*"))

// CreateDir creates the client's directory, which only its owner can read.
func (c Client) CreateDir() error {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	return os.Chmod(c.Dir, 0o700) // the directory may already exist with another mode
}

// Write writes the files into the client's directory, and returns their names.
func (c Client) Write() ([]string, error) {
	if err := c.CreateDir(); err != nil {
		return nil, err
	}
	// Make Git ignore the whole directory, in case it is created inside a repository.
	contents := map[string]string{".gitignore": "*\n"}
	if c.Certificate != nil {
		c.Password = storePassword(c.Dir)
		stores, err := c.certificateFiles()
		if err != nil {
			return nil, err
		}
		maps.Copy(contents, stores)
	}
	if c.OAuth != nil && c.OAuth.CACertificate != "" {
		contents["oauth-ca.pem"] = c.OAuth.CACertificate
	}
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
