// Package supportbundle collects a cluster's diagnostic data into one archive, with secrets redacted.
//
// Two independent filters redact secrets. The first replaces the known secrets of the stack and the inventory
// wherever they occur, including in common encodings. The second replaces the values of settings and flags
// whose names suggest a secret. An unknown secret that appears under any other name is not detected, so review
// a bundle before sharing it.
package supportbundle

import (
	"archive/tar"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/provision/properties"
	"weir/provision/runlog"
)

// fileLimit is the maximum size of a file in the bundle, in bytes. Only the end of a longer file is kept.
const fileLimit = 8 << 20

// Archive is a support bundle that is being written.
type Archive struct {
	dir    string // top-level directory inside the archive
	taken  time.Time
	path   string
	file   *os.File
	zip    *gzip.Writer
	tar    *tar.Writer
	masker runlog.Masker
	// missing describes what could not be collected.
	missing []string
}

// Create creates an archive that only its owner can read. It fails if path already exists. All files in the
// archive get taken as their modification time.
func Create(path string, taken time.Time, secrets []string) (*Archive, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	a := &Archive{path: path, taken: taken, file: f, zip: gzip.NewWriter(f)}
	a.dir = strings.TrimSuffix(strings.TrimSuffix(filepath.Base(path), ".gz"), ".tar")
	a.tar = tar.NewWriter(a.zip)
	for _, s := range secrets {
		a.masker.AddSecrets(encodings(s)...)
	}
	return a, nil
}

// encodings returns the forms in which a secret may appear in text: plain, URL-encoded, base64 and
// JSON-escaped.
func encodings(secret string) []string {
	all := []string{secret, url.QueryEscape(secret), base64.StdEncoding.EncodeToString([]byte(secret))}
	if text, err := json.Marshal(secret); err == nil {
		all = append(all, strings.Trim(string(text), `"`))
	}
	return all
}

// quoted matches a single- or double-quoted value.
const quoted = `"(?:[^"\\\n]|\\.)*"|'[^'\n]*'`

var (
	// named matches flags and settings with a sensitive name, along with their values: key=value, key: value
	// and "key": "value". An unquoted value ends at the next comma or the end of the line. A flag's value is a
	// single word.
	named = regexp.MustCompile(`(?i)((?:^|\s)-[\w.-]*(?:` + properties.SecretKeywords + `)[\w.-]*(?:\s*[=:]\s*|\s+))(` + quoted + `|\S+)|` +
		`((?:` + properties.SecretKeywords + `)(?:[_-][\w.-]*)?["']?\s*[=:]\s*)(` + quoted + `|[^,;"'\s][^,;"'\n]*)`)
	// setting matches a line that consists only of a sensitive setting, whose value may then contain commas.
	setting = regexp.MustCompile(`(?i)^(\s*[\w.-]*(?:` + properties.SecretKeywords + `)s?\s*[=:]\s*)\S[^\n]*`)
	// suspicious lists the substrings that mark a line for the slower regular expressions.
	suspicious = []string{"passw", "passphrase", "secret", "credential", "key", "token", "encryptionsalt"}
)

// keyBlock matches a PEM private key in any context.
var keyBlock = regexp.MustCompile(`(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----.*?(?:-----END [A-Z0-9 ]*PRIVATE KEY-----|$)`)

// Masked returns text with all secrets redacted.
func (a *Archive) Masked(text string) string {
	text = keyBlock.ReplaceAllString(a.masker.Text(text), hidden)
	var out strings.Builder
	for line := range strings.Lines(text) {
		low := strings.ToLower(line)
		if slices.ContainsFunc(suspicious, func(word string) bool { return strings.Contains(low, word) }) {
			line = named.ReplaceAllString(setting.ReplaceAllString(line, "${1}"+hidden), "${1}${3}"+hidden)
		}
		out.WriteString(line)
	}
	return out.String()
}

const hidden = "[secret]"

// Add adds a file, with secrets redacted.
func (a *Archive) Add(name, text string) error {
	text = a.Masked(text)
	if cut := len(text) - fileLimit; cut > 0 {
		text = fmt.Sprintf("[truncated: first %d bytes omitted]\n%s", cut, text[cut:])
	}
	text = strings.ToValidUTF8(text, "?")
	err := a.tar.WriteHeader(&tar.Header{
		Typeflag: tar.TypeReg, Name: a.dir + "/" + name, Size: int64(len(text)), Mode: 0o600, ModTime: a.taken,
	})
	if err == nil {
		_, err = a.tar.Write([]byte(text))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", a.path, err)
	}
	return nil
}

// AddJSON adds v as indented JSON, with secrets redacted.
func (a *Archive) AddJSON(name string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return a.Add(name, string(a.masker.JSON(text))+"\n")
}

// RecordMissing records that an item could not be collected.
func (a *Archive) RecordMissing(what string, err error) {
	a.missing = append(a.missing, what+": "+err.Error())
}

// Close writes missing.txt and closes the archive. It returns the items that could not be collected.
func (a *Archive) Close() (missing []string, err error) {
	slices.Sort(a.missing)
	err = a.Add("missing.txt", strings.Join(append(slices.Clone(a.missing), ""), "\n"))
	return a.missing, errors.Join(err, a.tar.Close(), a.zip.Close(), a.file.Close())
}

// Abandon closes and deletes an unfinished archive.
func (a *Archive) Abandon() {
	_ = a.file.Close()
	_ = os.Remove(a.path)
}
