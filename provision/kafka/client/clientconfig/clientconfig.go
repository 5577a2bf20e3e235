// Package clientconfig reads the connection settings from the properties file of a Java or librdkafka client.
//
// It ignores the settings of producers, consumers and applications. Errors and warnings never contain a password or key.
//
// This package is not part of weir's public API.
package clientconfig

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/transform"

	"weir/provision/kafka/client/login"
	"weir/provision/kafka/listener"
	"weir/provision/machine/properties"
	"weir/provision/message/hint"
)

// Config holds a client's bootstrap servers and credentials.
type Config struct {
	// Bootstrap lists at least one host:port address.
	Bootstrap []string
	Identity  login.Identity
	// Warnings name the security settings that have no effect in ops, or a doubtful encoding.
	Warnings []string
}

// Load reads a properties file, the directory that ops user credentials writes, or a Pulumi stack's configuration as JSON.
// servers replaces bootstrap.servers unless it is empty. With an empty path, the connections are in plaintext.
func Load(path, servers string) (Config, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return loadFile(path, servers)
	}
	c, err := loadFile(filepath.Join(path, "client.properties"), servers)
	if errors.Is(err, fs.ErrNotExist) { // a user with their own key may have created no key store
		if other, err := loadFile(filepath.Join(path, "librdkafka.conf"), servers); err == nil {
			return other, nil
		}
	}
	return c, err
}

func loadFile(path, servers string) (c Config, err error) {
	var file string
	if path != "" {
		if file, err = readRaw(path); err != nil {
			return c, fmt.Errorf("cannot read the client configuration: %w", err)
		}
	}
	text := decode(file, transform.Nop)
	if stack := (stackConfig{}); json.Unmarshal([]byte(text), &stack) == nil {
		return stack.load(servers)
	}
	s, err := parse(file)
	if err == nil {
		c, err = s.config(filepath.Dir(path), servers)
	}
	if doubt := s.checkEncoding(); doubt != nil && err != nil {
		err = fmt.Errorf("%w; %w", err, doubt)
	} else if doubt != nil { // Java accepts the file, and so may a broker whose own file has the same mistake
		c.Warnings = append(c.Warnings, doubt.Error())
	}
	if errors.Is(err, listener.ErrInvalidJAAS) {
		err = fmt.Errorf("line %d: %w", properties.LineOf(text, jaasConfig), err)
	}
	if err != nil && path != "" {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return c, err
}

// config converts the settings to Java client settings, which package login interprets. dir is the directory of their file.
func (s settings) config(dir, servers string) (c Config, err error) {
	if err := s.checkNames(); err != nil {
		return c, err
	}
	protocol := strings.ToUpper(cmp.Or(s[securityProtocol], "PLAINTEXT"))
	if !slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol) {
		return c, fmt.Errorf("invalid %s %q: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", securityProtocol, shown(s[securityProtocol]))
	}
	usesTLS, usesSASL := strings.HasSuffix(protocol, "SSL"), strings.HasPrefix(protocol, "SASL")
	for _, key := range slices.Sorted(maps.Keys(s)) {
		applies := strings.HasPrefix(key, "ssl.") && usesTLS || strings.HasPrefix(key, "sasl.") && usesSASL
		switch known := slices.Contains(supported, key); {
		case s[key] == "":
		case known && s[securityProtocol] == "" && (strings.HasPrefix(key, "ssl.") || strings.HasPrefix(key, "sasl.")):
			return c, fmt.Errorf("%s is set, but %s is not, so it would have no effect", key, securityProtocol)
		case known && s["config.providers"] != "" && strings.Contains(s[key], "${"):
			return c, fmt.Errorf("%s refers to a config provider, which is not supported; write the value itself", key)
		case applies && key == "ssl.crl.location":
			return c, fmt.Errorf("%s is not supported, and ignoring it would accept revoked certificates", key)
		case applies && !known, usesTLS && key == "enable.ssl.certificate.verification" && !strings.EqualFold(s[key], "true"):
			c.Warnings = append(c.Warnings, fmt.Sprintf("ignoring %s, which is not supported", shown(key)))
		}
	}
	if c.Bootstrap, err = s.bootstrap(servers); err != nil {
		return c, err
	}
	java, files := map[string]string{securityProtocol: protocol}, map[string]string{}
	if usesSASL {
		err = s.addSASL(java)
	}
	if usesTLS && err == nil {
		err = s.addTLS(java, files, dir)
	}
	if err == nil {
		c.Identity, err = login.NewIdentity(java, files)
	}
	if p := c.Identity.Password; err == nil && usesSASL && (p.User == "" || p.Password == "") {
		err = errors.New("the username or password is missing: set both in sasl.jaas.config, or set sasl.username and sasl.password")
	}
	return c, err
}

// server matches a bootstrap server. Java and librdkafka ignore a scheme, and librdkafka has a default port.
var server = regexp.MustCompile(`^(?:\w+://)?(?:([\w.-]+)|\[([\w:.%]+)\])(?::(\d{1,5}))?$`)

func (s settings) bootstrap(servers string) (all []string, err error) {
	name := "--bootstrap-server"
	if servers == "" {
		if name, err = s.oneOf("bootstrap.servers", "metadata.broker.list"); err != nil {
			return nil, err
		}
		servers = s[name]
	}
	for i, entry := range strings.FieldsFunc(servers, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		m := server.FindStringSubmatch(entry)
		if m == nil { // not shown, because a URL can contain a password
			return nil, fmt.Errorf("entry %d of %s is invalid: expected HOST:PORT, without quotes or a comment", i+1, name)
		}
		all = append(all, net.JoinHostPort(m[1]+m[2], cmp.Or(m[3], "9092")))
	}
	if len(all) == 0 {
		return nil, hint.Wrap(errors.New("bootstrap.servers is not set"), "add it, or pass --bootstrap-server HOST:PORT")
	}
	return all, nil
}

func (s settings) addSASL(java map[string]string) error {
	key, err := s.oneOf("sasl.mechanism", "sasl.mechanisms")
	if err != nil {
		return err
	}
	mechanism := strings.ToUpper(s[key])
	if shown(mechanism) != mechanism {
		return fmt.Errorf("unexpected text in the value of %s: expected one setting on each line, without quotes or a comment", key)
	}
	if !slices.Contains([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}, mechanism) {
		return fmt.Errorf("%s %s is not supported: expected PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512", key, cmp.Or(shown(mechanism), "GSSAPI (the default)"))
	}
	if key, err = s.oneOf(jaasConfig, "sasl.username"); err != nil {
		return err
	}
	java["sasl.mechanism"], java[jaasConfig] = mechanism, s[jaasConfig]
	if key != jaasConfig || s[key] == "" {
		java[jaasConfig] = listener.LoginSetting(mechanism, s["sasl.username"], s["sasl.password"])
	}
	if delegationToken.MatchString(s[jaasConfig]) {
		return fmt.Errorf("the option tokenauth in %s is not supported", jaasConfig)
	}
	return nil
}

var delegationToken = regexp.MustCompile(`(?i)\stokenauth\s*=\s*["']?true`)

func (s settings) addTLS(java, files map[string]string, dir string) error {
	for _, key := range []string{"ssl.keystore.type", "ssl.truststore.type"} { // the content decides among these
		if !slices.Contains([]string{"", "JKS", "PKCS12", "PEM"}, strings.ToUpper(s[key])) {
			return fmt.Errorf("%s %s is not supported: expected JKS, PKCS12 or PEM", key, shown(s[key]))
		}
	}
	switch algorithm, set := s[hostnameCheck]; {
	case set && (algorithm == "" || strings.EqualFold(algorithm, "none")):
		java[hostnameCheck] = ""
	case set && !strings.EqualFold(algorithm, "https"):
		return fmt.Errorf("invalid %s %q: expected https, none or an empty value", hostnameCheck, shown(algorithm))
	}
	for _, key := range []string{"ssl.keystore.password", "ssl.truststore.password", "ssl.key.password"} {
		java[key] = s[key]
	}
	if s["ssl.ca.location"] == "probe" { // librdkafka's name for the system's CAs
		delete(s, "ssl.ca.location")
	}
	// Each store is assembled from its parts, and named after their sources for the errors of package login.
	for _, part := range storeParts {
		key, err := s.oneOf(part.sources...)
		if err != nil {
			return err
		} else if s[key] == "" {
			continue
		}
		name, content := key, strings.ReplaceAll(s[key], `\n`, "\n")
		if strings.HasSuffix(key, ".location") {
			read := readFile
			if key == "ssl.ca.location" {
				read = readCAs
			}
			if name, content, err = readStore(s[key], dir, read); err != nil {
				return fmt.Errorf("%s: %w", key, err)
			}
		}
		if first := java[part.store]; first == name {
			continue
		} else if first != "" {
			name, content = first+" and "+name, files[first]+"\n"+content
		}
		java[part.store], files[name] = name, content
	}
	return nil
}

// storeParts lists the alternative sources of the trusted CAs, the client's key and its certificate.
var storeParts = []struct {
	store   string
	sources []string
}{
	{trustStore, []string{trustStore, "ssl.truststore.certificates", "ssl.ca.location", "ssl.ca.pem"}},
	{keyStore, []string{keyStore, "ssl.keystore.key", "ssl.key.location", "ssl.key.pem"}},
	{keyStore, []string{keyStore, "ssl.keystore.certificate.chain", "ssl.certificate.location", "ssl.certificate.pem"}},
}

// readStore reads the file at path. If it is missing, it searches dir, because client files are copied to other hosts together.
func readStore(path, dir string, read func(string) (string, error)) (found, content string, _ error) {
	if strings.ContainsAny(path, "\n\r") || strings.Contains(path, "-----") || strings.Contains(path, "password") && strings.Contains(path, "=") {
		return "", "", errors.New("expected the path of a file") // a key or the next line, which must not be shown
	}
	for _, candidate := range []string{path, filepath.Join(dir, path), filepath.Join(dir, filepath.Base(path))} {
		if content, err := read(candidate); !errors.Is(err, fs.ErrNotExist) {
			return candidate, content, err
		}
	}
	return "", "", fmt.Errorf("%s: %w, nor is it in %s", path, fs.ErrNotExist, dir)
}

// hashedName matches the only files that OpenSSL trusts in a directory of CAs.
var hashedName = regexp.MustCompile(`^[0-9a-f]{8}\.\d+$`)

// readCAs reads a file, or a directory that openssl rehash has prepared. Like OpenSSL, it skips broken links.
func readCAs(path string) (all string, _ error) {
	entries, err := os.ReadDir(path)
	if err != nil {
		return readFile(path)
	}
	for _, e := range entries {
		if hashedName.MatchString(e.Name()) {
			content, _ := readFile(filepath.Join(path, e.Name()))
			all += content + "\n"
		}
	}
	if all == "" {
		return "", fmt.Errorf("directory %s has no hashed certificate names; create them with openssl rehash", path)
	}
	return all, nil
}
