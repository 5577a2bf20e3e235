// Package login connects to the brokers of a cluster that requires authentication. It reuses the inter-broker
// credentials, which it reads from a broker's machine. Anyone with root access there can therefore operate the
// cluster.
//
// This package is not part of weir's public API.
package login

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync"

	"weir/provision/kafka"
	"weir/provision/kafka/listener"
	"weir/provision/machine/process"
	"weir/provision/machine/properties"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
)

// Machine is a broker's machine. Config is the path of a properties file with the inter-broker credentials:
// either server.properties or a Java client configuration. If that file is missing, the credentials are read
// from the running broker's configuration, which weir may not manage.
type Machine struct {
	remote.Runner
	Config string
	// toControllers is true if Config holds the credentials for the controller listener.
	toControllers bool
}

// Operator fetches and caches the inter-broker credentials. It is safe for concurrent use.
type Operator struct {
	machines []Machine

	mu    sync.Mutex
	found *Identity
}

// NewOperator returns an Operator that reads credentials from the given machines.
func NewOperator(machines ...Machine) *Operator { return &Operator{machines: machines} }

// Identity returns the brokers' credentials from the first machine that responds, and caches them.
func (o *Operator) Identity(ctx context.Context) (Identity, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.found != nil {
		return *o.found, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	id, errs := parallel.First(o.machines, func(m Machine) (Identity, error) { return m.identity(ctx) })
	if errs == nil {
		o.found = &id
		return id, nil
	}
	return Identity{}, fmt.Errorf("the brokers require authentication, but the credentials could not be read from any machine: %w", errors.Join(errs...))
}

// forget clears the cached identity, for example after the cluster's CA has changed.
func (o *Operator) forget() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.found = nil
}

// Files holds a machine's PEM files. A field is empty if its file is missing.
type Files struct {
	// KeyPair is the server's private key and certificate. CA is the CA certificate that it trusts, and
	// CAKey is that CA's private key.
	KeyPair, CA, CAKey string
}

// readScript prints the path and base64 content of a properties file, of the keystores and secrets files that
// it references, and of the CA key next to the CA certificate. Its last placeholder takes commands that print
// further files.
const readScript = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
file() { if [ -f "$1" ]; then printf '%%s\t' "$1"; base64 -w0 <"$1"; echo; fi; }
config=%s
file "$config"
if [ -f "$config" ]; then
  sed -n 's/^ssl\.[a-z]*store\.location=//p;s/^[^=]*=\${weir:\([^:}]*\):.*/\1/p' "$config" | sort -u | while IFS= read -r f; do
    file "$f"
    file "${f%%.pem}.key"
  done
fi
%secho end
`

// maxOutputBytes limits the script's output. Java's default truststore alone is about 200 KB.
const maxOutputBytes = 8 << 20

// read returns the contents of Config, the files that it references and the additional files in more, by path.
func (m Machine) read(ctx context.Context, more ...string) (map[string]string, error) {
	var others strings.Builder
	for _, f := range more {
		fmt.Fprintf(&others, "file %s\n", remote.Quote(f))
	}
	result, err := m.Run(ctx, remote.Script{
		Step: "read the broker's certificate", Text: fmt.Sprintf(readScript, remote.Quote(m.Config), others.String()), Root: true, Limit: maxOutputBytes,
	})
	if err != nil {
		return nil, err
	}
	lines, err := reply.Lines(result.Stdout, "end")
	files := map[string]string{}
	for _, line := range lines {
		name, content, _ := strings.Cut(line, "\t")
		text, decodeErr := base64.StdEncoding.DecodeString(content)
		files[name], err = string(text), errors.Join(err, decodeErr)
	}
	if err != nil {
		return nil, fmt.Errorf("machine %s: read the broker's certificate: %w", m.Machine(), err)
	}
	return files, nil
}

// Files reads the PEM files that Config references.
func (m Machine) Files(ctx context.Context) (f Files, err error) {
	files, err := m.read(ctx)
	if err != nil {
		return f, err
	}
	settings, err := properties.Parse(files[m.Config])
	if err != nil {
		return f, fmt.Errorf("machine %s: %s: %w", m.Machine(), m.Config, err)
	}
	authority := settings[trustStore]
	own := files[settings[keyStore]]
	if own == "" || files[authority] == "" {
		return f, nil
	}
	return Files{KeyPair: own, CA: files[authority], CAKey: files[strings.TrimSuffix(authority, ".pem")+".key"]}, nil
}

// The settings for a client's keystore and truststore.
const (
	keyStore   = "ssl.keystore.location"
	trustStore = "ssl.truststore.location"
)

func (m Machine) identity(ctx context.Context) (id Identity, err error) {
	files, err := m.read(ctx)
	if err != nil {
		return id, err
	}
	settings, err := properties.Parse(files[m.Config])
	if files[m.Config] == "" {
		if settings, err = m.running(ctx); err == nil {
			files, err = m.read(ctx, settings[keyStore], settings[trustStore])
		}
	}
	if err == nil {
		id, err = newIdentity(settings, files)
	}
	if err != nil {
		err = fmt.Errorf("machine %s: %w", m.Machine(), err)
	}
	return id, err
}

// running derives the client settings from the configuration of the broker that is running on the machine.
func (m Machine) running(ctx context.Context) (map[string]string, error) {
	result, err := m.Run(ctx, remote.Script{
		Step: "find the running broker", Text: "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n" + process.Script(kafka.Main) + "echo end\n", Root: true, Limit: maxOutputBytes,
	})
	if err != nil {
		return nil, err
	}
	lines, err := reply.Lines(result.Stdout, "end")
	if err != nil {
		return nil, err
	}
	servers, err := process.Parse(lines, kafka.Main)
	if err != nil {
		return nil, err
	}
	for _, s := range servers {
		settings, err := s.Settings()
		if err != nil || s.InContainer || settings["process.roles"] == "controller" { // a broker in a container belongs to another cluster
			continue
		}
		if settings, err = listener.WithJAAS(settings, s.JAAS, s.Properties()); err != nil {
			return nil, err
		}
		l := listener.Read(settings)[0]
		if m.toControllers {
			l = listener.ReadController(settings)
		}
		client := listener.ClientSettings(settings, l)
		for _, store := range []string{keyStore, trustStore} {
			if file := client[store]; file != "" && !path.IsAbs(file) {
				client[store] = s.Absolute(file)
			}
		}
		return client, nil
	}
	return nil, fmt.Errorf("%s does not exist, and no broker is running on this machine", m.Config)
}
