package supportbundle

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/ops/internal/machines/logs"
	"weir/ops/internal/opsconn"
	"weir/provision/connect/connector"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/machine/properties"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

var (
	//go:embed files.sh
	filesScript string
	//go:embed secrets.sh
	secretsScript string
)

const scriptEnvironment = "export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin\n"

// machineData is the result of inspecting one machine.
type machineData struct {
	// text holds the system information and the config files that weir wrote.
	text string
	// secrets holds the values in the secrets files, which are not part of text.
	secrets []string
	err     error
}

func collectMachine(ctx context.Context, s *opsconn.Session, name string) (m machineData) {
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	if m.secrets, m.err = readSecrets(ctx, s, name); m.err == nil {
		m.text, m.err = readDiagnostics(ctx, s, name)
	}
	return m
}

// readSecrets returns the secrets that a machine's servers and connectors use, so that they can be redacted in its logs.
// The stack does not know them if ops runs with an inventory file, or if another stack declares them.
func readSecrets(ctx context.Context, s *opsconn.Session, name string) (secrets []string, _ error) {
	files := remote.Quote(connector.Dir) + "/*.properties"
	if k := s.Cluster.Kafka; k != nil && k.ConfigFile != "" {
		files += " " + remote.Quote(path.Join(path.Dir(k.ConfigFile), kafka.SecretsFile))
	}
	out, err := s.Run(ctx, name, remote.Script{Step: "read the secrets to redact", Root: true, Limit: machineLimit, Text: scriptEnvironment + "set -- " + files + "\n" + secretsScript})
	if err != nil {
		return nil, err
	}
	for line := range strings.FieldsSeq(string(out.Stdout)) {
		text, decodeErr := base64.StdEncoding.DecodeString(line)
		settings, parseErr := properties.ParseUTF8(string(text))
		if decodeErr != nil || parseErr != nil { // the cause could quote a secret
			err = errors.New("a secrets file is damaged")
		}
		secrets = slices.AppendSeq(secrets, maps.Values(settings))
	}
	return secrets, err
}

func readDiagnostics(ctx context.Context, s *opsconn.Session, name string) (string, error) {
	var b strings.Builder
	b.WriteString(scriptEnvironment + "show() { printf '\\n===== %s\\n' \"$*\"; \"$@\" 2>&1 | head -c 262144; }\n")
	for _, command := range []string{"uname -a", "cat /etc/os-release", "uptime", "free -m", "df -hT", "date -u", "systemctl --version", "java -version", "systemctl --failed --no-pager", "ss -tlnp"} {
		b.WriteString("show " + command + "\n")
	}
	for _, unit := range logs.Declared(s.Cluster, name, "") { // without --full, a line could end in the middle of a secret
		b.WriteString("show systemctl --no-pager --full status " + remote.Quote(unit) + "\nshow systemctl --no-pager cat " + remote.Quote(unit) + "\n")
	}
	fmt.Fprintf(&b, "secrets_name=%s connectors_dir=%s workers_login=%s\nset -- %s\n",
		remote.Quote(kafka.SecretsFile), remote.Quote(connector.Dir), remote.Quote(connector.ClientFile), remote.QuoteAll(configDirs(s.Cluster)...))
	out, err := s.Run(ctx, name, remote.Script{Step: "collect diagnostics", Root: true, Limit: machineLimit, Text: b.String() + filesScript})
	return string(out.Stdout), err
}

// configDirs returns the config directories and files to collect.
func configDirs(c inventory.Cluster) []string {
	dirs := []string{"/etc/weir"}
	if c.Kafka != nil && c.Kafka.ConfigFile != "" && !strings.HasPrefix(c.Kafka.ConfigFile, "/etc/weir/") {
		dirs = append(dirs, c.Kafka.ConfigFile)
	}
	if c.Kafka != nil && c.Kafka.Controllers != nil && !strings.HasPrefix(c.Kafka.Controllers.ConfigFile, "/etc/weir/") {
		dirs = append(dirs, c.Kafka.Controllers.ConfigFile)
	}
	if c.ZooKeeper != nil && c.ZooKeeper.ConfigFile != "" && !strings.HasPrefix(c.ZooKeeper.ConfigFile, "/etc/weir/") {
		dirs = append(dirs, c.ZooKeeper.ConfigFile)
	}
	return dirs
}
