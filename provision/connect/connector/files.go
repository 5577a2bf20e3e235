package connector

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/connect/rest"
	"weir/provision/kafka/access"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/remote"
)

const (
	// Dir holds the records of all sets and their secrets, on every worker.
	Dir = rest.SecretsDir
	// ClientFile holds the settings with which a client on a worker reaches the workers' own cluster.
	ClientFile = rest.ClientFile

	workerGroup = "weir-connect"
	// namedSecret is the prefix under which a secrets file repeats the secrets by name, for ops.
	namedSecret = "weir.secret."
	// maxFilesBytes limits the encoded size of all files in Dir.
	maxFilesBytes = 16 << 20
)

// Record is the file that describes a set on each worker. ops reads the declarations from it, and it tracks what
// the set owns, so that an interrupted change or a lost state leaves nothing behind.
type Record struct {
	Set
	// SecretFiles maps the set's connectors to the files that hold their secrets.
	SecretFiles map[string]string `json:"secretFiles,omitempty"`
	// Retained lists earlier secrets files, which connectors may use until a change is complete.
	Retained []string `json:"retained,omitempty"`
	// Owned lists the connectors and ACLs lists the ACLs that the set may have created. During a change, they
	// include connectors that are being removed.
	Owned []string     `json:"owned,omitempty"`
	ACLs  []access.ACL `json:"acls,omitempty"`
}

// File returns the record as a file of the named set.
func (r Record) File(set string) machine.File {
	text, _ := json.MarshalIndent(r, "", "  ") // the fields always marshal
	f := private(Dir+"/"+set+".json", string(text)+"\n")
	f.Secret, f.NoDiff = false, true
	return f
}

func private(path, content string) machine.File {
	return machine.File{Path: path, Owner: "root", Group: workerGroup, Mode: 0o640, Content: content, Secret: true}
}

// SecretFile returns the file with the definition's secret settings, and with those named secrets that it uses.
//
// The file's name depends on its content. A changed secret is therefore a new file, which no running connector
// reads, and a changed configuration, which restarts the tasks. key must be secret, so that neither the name nor
// the file's checksum can confirm a guess.
func (d Definition) SecretFile(named map[string]string, key string) machine.File {
	settings := maps.Clone(d.Secret)
	for name, value := range named {
		settings[namedSecret+name] = value
	}
	content := Properties(settings)
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(content))
	sum := hex.EncodeToString(mac.Sum(nil))
	return private(Dir+"/"+d.Name+"."+sum[:12]+".properties", content+"# salt "+sum[32:]+"\n")
}

// SecretsOf returns the values of the secrets that one of the set's connectors uses.
func (s Set) SecretsOf(connector string, secrets map[string]string) map[string]string {
	one := Set{
		Connectors: slices.DeleteFunc(slices.Clone(s.Connectors), func(c Connector) bool { return c.Name != connector }),
		Mirrors: slices.DeleteFunc(slices.Clone(s.Mirrors), func(m Mirror) bool {
			return m.TopicsConnector() != connector && m.GroupsConnector() != connector
		}),
	}
	used := map[string]string{}
	for _, name := range one.SecretNames() {
		used[name] = secrets[name]
	}
	return used
}

// Files holds the connectors' files on one worker.
type Files struct {
	// Records holds the record of each set, by the set's name.
	Records map[string]Record
	// ClientKeys lists the settings in [ClientFile], sorted.
	ClientKeys []string
	// contents holds the records and the secrets files, by path.
	contents map[string]string
}

var filePattern = regexp.MustCompile(`^` + Dir + `/[A-Za-z0-9][\w.-]*\.(json|properties)$`)

// ParseFiles selects the connectors' files from texts, which maps paths to contents.
func ParseFiles(texts map[string]string) (Files, error) {
	f := Files{Records: map[string]Record{}, contents: map[string]string{}}
	for file, text := range texts {
		if !filePattern.MatchString(file) {
			continue
		}
		if f.contents[file] = text; path.Ext(file) == ".json" {
			var r Record
			if err := json.Unmarshal([]byte(text), &r); err != nil {
				return Files{}, fmt.Errorf("%s is not in the format that weir generates; delete it and run `ops repair`: %w", file, err)
			}
			f.Records[strings.TrimSuffix(path.Base(file), ".json")] = r
		}
	}
	client, err := properties.Parse(texts[ClientFile])
	f.ClientKeys = slices.Sorted(maps.Keys(client))
	return f, err
}

const readScript = `for file in %s %s/*; do
  [ ! -f "$file" ] || printf '%%s %%s\n' "$file" "$(base64 -w0 <"$file")"
done
`

// ReadFiles reads the connectors' files from a worker's machine.
func ReadFiles(ctx context.Context, r remote.Runner) (Files, error) {
	text := fmt.Sprintf(readScript, remote.Quote(ClientFile), remote.Quote(Dir))
	res, err := r.Run(ctx, remote.Script{Step: "read the connectors' files", Text: text, Root: true, Limit: maxFilesBytes})
	if err != nil {
		return Files{}, err
	}
	texts := map[string]string{}
	for line := range strings.Lines(string(res.Stdout)) {
		file, encoded, _ := strings.Cut(strings.TrimSpace(line), " ")
		if content, err := base64.StdEncoding.DecodeString(encoded); err == nil { // otherwise, the name has a space and is not weir's
			texts[file] = string(content)
		}
	}
	return ParseFiles(texts)
}

// Orphaned reports whether the machine has the files of the named set, but no worker.
func (f Files) Orphaned(set string) bool {
	_, exists := f.Records[set]
	return exists && len(f.ClientKeys) == 0
}

// SecretFile returns one of the secrets files.
func (f Files) SecretFile(path string) (_ machine.File, exists bool) {
	content, exists := f.contents[path]
	return private(path, content), exists
}

// Secrets returns the values of a set's secrets by name.
func (f Files) Secrets(set string) map[string]string {
	values := map[string]string{}
	for _, file := range f.Records[set].SecretFiles {
		settings, _ := properties.ParseUTF8(f.contents[file]) // a damaged file is reported as drift
		for key, value := range settings {
			if name, ok := strings.CutPrefix(key, namedSecret); ok {
				values[name] = value
			}
		}
	}
	return values
}

// Declares reports whether any set owns the connector.
func (f Files) Declares(connector string) bool {
	for _, r := range f.Records {
		if slices.Contains(r.Owned, connector) {
			return true
		}
	}
	return false
}

//go:embed copy.sh
var copyScript string

// CopyTo creates the records and secrets files that are missing on another worker's machine.
func (f Files) CopyTo(ctx context.Context, r remote.Runner) error {
	if len(f.contents) == 0 {
		return nil
	}
	var lines strings.Builder
	for _, file := range slices.Sorted(maps.Keys(f.contents)) {
		lines.WriteString(file + " " + base64.StdEncoding.EncodeToString([]byte(f.contents[file])) + "\n")
	}
	text := fmt.Sprintf("dir=%s group=%s\n%s", remote.Quote(Dir), remote.Quote(workerGroup), copyScript)
	_, err := r.Run(ctx, remote.Script{Step: "copy the connectors' files", Text: text, Root: true, Stdin: strings.NewReader(lines.String())})
	return err
}
