package clientconfig

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"weir/provision/machine/properties"
)

const (
	securityProtocol = "security.protocol"
	jaasConfig       = "sasl.jaas.config"
	hostnameCheck    = "ssl.endpoint.identification.algorithm"
	keyStore         = "ssl.keystore.location"
	trustStore       = "ssl.truststore.location"
)

// The supported settings, by the clients that have them.
var (
	javaOnly = []string{
		jaasConfig, trustStore, "ssl.truststore.type", "ssl.truststore.password", "ssl.truststore.certificates",
		"ssl.keystore.type", "ssl.keystore.key", "ssl.keystore.certificate.chain",
	}
	librdkafkaOnly = []string{
		"metadata.broker.list", "sasl.mechanisms", "sasl.username", "sasl.password", "ssl.ca.location", "ssl.ca.pem",
		"ssl.key.location", "ssl.key.pem", "ssl.certificate.location", "ssl.certificate.pem",
	}
	supported = slices.Concat(javaOnly, librdkafkaOnly,
		[]string{"bootstrap.servers", securityProtocol, "sasl.mechanism", hostnameCheck, keyStore, "ssl.keystore.password", "ssl.key.password"})
)

// maxFileBytes limits each file. The largest are the CA bundles of operating systems, with about 200 KB.
const maxFileBytes = 4 << 20

// readFile removes a byte-order mark, and converts the content if the mark indicates UTF-16. No binary store starts with one.
func readFile(path string) (string, error) {
	content, err := readRaw(path)
	return decode(content, transform.Nop), err
}

func readRaw(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if len(content) > maxFileBytes {
		return "", fmt.Errorf("%s is larger than %d MiB", path, maxFileBytes>>20)
	}
	return string(content), err
}

// decode converts a file to UTF-8, from the encoding of its byte-order mark if it has one.
func decode(file string, unmarked transform.Transformer) string {
	text, _, _ := transform.String(unicode.BOMOverride(unmarked), file) // invalid characters are replaced
	return text
}

// settings holds a file's values without surrounding whitespace, which Java clients and kcat remove too.
type settings map[string]string

// parse reads Java's syntax, unless the settings are librdkafka's. In those files, a backslash is an ordinary character.
// Java reads its files as ISO 8859-1, and librdkafka passes the bytes on.
func parse(file string) (settings, error) {
	text := decode(file, transform.Nop)
	if strings.Contains(text, "\x00") {
		return nil, errors.New("expected a properties file in UTF-8, ISO 8859-1, or UTF-16 with a byte-order mark")
	}
	s := settings{}
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if key, value, found := strings.Cut(strings.TrimSpace(line), "="); !strings.HasPrefix(key, "#") && (found || key != "") {
			s[strings.TrimSpace(key)] = value
		}
	}
	has := func(key string) bool { _, set := s[key]; return set }
	if slices.ContainsFunc(javaOnly, has) || !slices.ContainsFunc(librdkafkaOnly, has) {
		var err error
		if s, err = properties.ParseUTF8(decode(file, charmap.ISO8859_1.NewDecoder())); err != nil {
			line, _, _ := strings.Cut(err.Error(), ":") // the rest quotes the value
			return nil, fmt.Errorf(`%s: invalid \u escape; write a backslash as \\`, line)
		}
	}
	for key, value := range s {
		s[key] = strings.TrimSpace(value)
	}
	return s, nil
}

// misdecoded matches a character in UTF-8 that was read as ISO 8859-1.
var misdecoded = regexp.MustCompile(`[\x{c2}-\x{f4}][\x{80}-\x{bf}]`)

// checkEncoding returns an error if a setting that ops uses seems to have been saved as UTF-8.
func (s settings) checkEncoding() error {
	for _, key := range supported {
		if misdecoded.MatchString(s[key]) {
			const format = `%s seems to be UTF-8, but Java reads this file as ISO 8859-1; write ü as \u00fc, for example`
			return fmt.Errorf(format, key)
		}
	}
	return nil
}

// checkNames rejects another spelling of a setting that is not set, such as KAFKA_SASL_USERNAME or consumer.security.protocol.
// Clients ignore it, but ops would then connect in another way than the application.
func (s settings) checkNames() error {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if slices.Contains(supported, key) || strings.Contains(key, "schema.registry.") {
			continue
		}
		dotted := "." + separators.ReplaceAllString(strings.ToLower(key), ".") + "."
		for _, name := range supported {
			if _, set := s[name]; !set && strings.Contains(dotted, "."+name+".") {
				return fmt.Errorf("unknown setting %q: expected a line of the form %s=VALUE", shown(key), name)
			}
		}
	}
	return nil
}

var (
	separators = regexp.MustCompile(`[^a-z0-9]+`)
	firstWord  = regexp.MustCompile(`^\W{0,2}[\w.-]{0,80}`)
)

// shown returns the first word of a name or value. After a misplaced separator or backslash, the rest can be a password.
func shown(text string) string { return firstWord.FindString(text) }

// oneOf returns the key that has a value, or the first if none has. It is an error if they have different values.
func (s settings) oneOf(keys ...string) (string, error) {
	found := keys[0]
	for _, key := range keys[1:] {
		if s[found] == "" && s[key] != "" {
			found = key
		} else if s[key] != "" && s[key] != s[found] {
			return "", fmt.Errorf("both %s and %s are set; remove one of them", found, key)
		}
	}
	return found, nil
}
