// Package login connects to the brokers of a cluster that asks for a certificate or a password, as its brokers do among
// themselves: by files on a broker's machine. Who is root there may operate the cluster.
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
	"weir/provision/process"
	"weir/provision/properties"
	"weir/provision/remote"
	"weir/provision/reply"
)

// Machine is the machine of a broker. Config is a properties file that says how the broker logs in to the others: its own, or
// one for Java clients. Where it is missing, the broker that runs there is asked, which somebody else may have started.
type Machine struct {
	remote.Runner
	Config string
	// toControllers says that Config is for logins at controllers.
	toControllers bool
}

// Operator knows how brokers log in. It is safe for concurrent use.
type Operator struct {
	machines []Machine

	mu    sync.Mutex
	found *Identity
}

// NewOperator returns an Operator of the cluster with these machines.
func NewOperator(machines ...Machine) *Operator { return &Operator{machines: machines} }

// Identity returns the identity of the brokers, by the first machine that answers. It reads it once.
func (o *Operator) Identity(ctx context.Context) (Identity, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.found != nil {
		return *o.found, nil
	}
	type result struct {
		id  Identity
		err error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result, len(o.machines))
	for _, m := range o.machines {
		go func() {
			id, err := m.identity(ctx)
			results <- result{id, err}
		}()
	}
	var errs []error
	for range o.machines {
		res := <-results
		if res.err == nil {
			o.found = &res.id
			return res.id, nil
		}
		errs = append(errs, res.err)
	}
	return Identity{}, fmt.Errorf("the brokers ask for a certificate or a password, which no machine gave: %w", errors.Join(errs...))
}

// forget has the identity read again, as after the cluster was given another authority.
func (o *Operator) forget() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.found = nil
}

// Files are texts in PEM that a machine has; they are empty where it has none.
type Files struct {
	// Own is the server's key with its certificate. Authority is the certificate by which it knows the
	// others, and AuthorityKey the key of that.
	Own, Authority, AuthorityKey string
}

// readScript prints files by path: a properties file, the key stores and secrets that it names, and the authority's key, which
// is beside its certificate. What else is to be printed follows.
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

// mostFiles bounds what a machine may say, in bytes: the authorities that Java brings are some 200 KB.
const maxOutputBytes = 8 << 20

// read returns files of the machine, by path: those that Config names, and more ones.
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

// Files reads the files in PEM that Config names.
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
	return Files{Own: own, Authority: files[authority], AuthorityKey: files[strings.TrimSuffix(authority, ".pem")+".key"]}, nil
}

// The settings that name a client's own certificate, and those that it trusts.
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

// running returns how the broker that runs on the machine logs in to the others.
func (m Machine) running(ctx context.Context) (map[string]string, error) {
	result, err := m.Run(ctx, remote.Script{
		Step: "look for the broker", Text: "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n" + process.Script(kafka.Main) + "echo end\n", Root: true, Limit: maxOutputBytes,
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
		if err != nil || s.Elsewhere || settings["process.roles"] == "controller" { // a container's is another cluster's
			continue
		}
		if settings, err = kafka.WithJAAS(settings, s.JAAS, s.Properties()); err != nil {
			return nil, err
		}
		listener := kafka.ReadListeners(settings)[0]
		if m.toControllers {
			listener = kafka.ReadControllerListener(settings)
		}
		client := kafka.ClientSettings(settings, listener)
		for _, store := range []string{keyStore, trustStore} {
			if file := client[store]; file != "" && !path.IsAbs(file) {
				client[store] = s.Absolute(file)
			}
		}
		return client, nil
	}
	return nil, fmt.Errorf("%s is missing, and no broker runs there", m.Config)
}
