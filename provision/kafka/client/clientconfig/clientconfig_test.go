package clientconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"weir/provision/kafka/security/certificate"
)

const (
	javaFile = `# orders
bootstrap.servers=a:9096,b:9096
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
    username="shop" \
    password="s3cr\\"t\\\\ \u00fc;=#";
group.id=shop
`
	librdkafkaFile = `bootstrap.servers=a:9096,b:9096
security.protocol=sasl_ssl
sasl.mechanisms=SCRAM-SHA-512
sasl.username=shop
sasl.password=s3cr"t\ ü;=#
`
	parsed = `[a:9096 b:9096] tls SCRAM-SHA-512 shop s3cr"t\ ü;=#`
)

func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

func summary(c Config) string {
	id := c.Identity
	return strings.TrimSpace(fmt.Sprintln(c.Bootstrap, map[bool]string{true: "plain", false: "tls"}[id.Plain], id.Password.Mechanism, id.Password.User, id.Password.Password))
}

func toUTF16(text string) (out string) {
	for _, unit := range utf16.Encode([]rune(text)) {
		out += string([]byte{byte(unit), byte(unit >> 8)})
	}
	return out
}

func TestLoad_SameResultForEveryForm(t *testing.T) {
	replace := func(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }
	for name, change := range map[string]func(string) string{
		"unchanged":        replace(),
		"CRLF":             replace("\n", "\r\n"),
		"CR":               replace("\n", "\r"),
		"byte-order mark":  func(s string) string { return "\ufeff" + s },
		"UTF-16":           func(s string) string { return toUTF16("\ufeff" + s) },
		"no final newline": strings.TrimSpace,
		"indented":         replace("\n", "\n\t "),
		"trailing spaces":  replace("9096\n", "9096 \n", "512\n", "512\t\n", "#\n", "#  \n"),
		"spaced equals":    replace("protocol=", "protocol = ", "username=s", "username = s", "password=s", "password = s"),
		"spaced list":      replace("a:9096,", "SASL_SSL://a:9096, "),
		"lower case":       replace("SCRAM-SHA", "scram-sha", "SASL_SSL", "sasl_ssl"),
		"duplicate key":    func(s string) string { return "security.protocol=PLAINTEXT\n" + s },
		"comments":         func(s string) string { return "# sasl.jaas.config=x\n#sasl.username=y\n\n" + s },
		"other clients": func(s string) string {
			return s + "schema.registry.ssl.keystore.location=x\nconsumer.security.protocol=SSL\n"
		},
	} {
		for _, text := range []string{javaFile, librdkafkaFile} {
			if c, err := Load(writeFile(t, t.TempDir(), "c", change(text)), ""); err != nil || summary(c) != parsed || len(c.Warnings) > 0 {
				t.Errorf("%s: got %s, %q and %v for\n%s", name, summary(c), c.Warnings, err, text)
			}
		}
	}
}

func TestLoad_Syntax(t *testing.T) {
	for name, c := range map[string]struct{ text, servers, want string }{
		"ISO 8859-1":            {text: strings.ReplaceAll(javaFile, `\u00fc`, "\xfc"), want: parsed},
		"marked as UTF-8":       {text: "\ufeff" + strings.ReplaceAll(javaFile, `\u00fc`, "ü"), want: parsed},
		"Properties.store":      {text: strings.NewReplacer(":9", `\:9`, `name=`, `name\=`).Replace(javaFile), want: parsed},
		"colon":                 {text: strings.Replace(javaFile, "protocol=", "protocol: ", 1), want: parsed},
		"single quotes":         {text: strings.Replace(javaFile, `"shop"`, `'shop'`, 1), want: parsed},
		"librdkafka backslash":  {text: strings.Replace(librdkafkaFile, "#\n", `#\u\`+"\nx=y\n", 1), want: parsed + `\u\`},
		"default port and IPv6": {text: "metadata.broker.list=a,[::1]:9094", want: "[a:9092 [::1]:9094] plain"},
		"flag":                  {text: "bootstrap.servers=a:1", servers: "c:2", want: "[c:2] plain"},
		"unused credentials":    {text: javaFile + "security.protocol=PLAINTEXT", want: "[a:9096 b:9096] plain"},
	} {
		if got, err := Load(writeFile(t, t.TempDir(), "c", c.text), c.servers); err != nil || summary(got) != c.want {
			t.Errorf("%s: got %s and %v, want %s", name, summary(got), err, c.want)
		}
	}
}

func TestLoad_ReadsUTF8AsJavaDoes(t *testing.T) {
	c, err := Load(writeFile(t, t.TempDir(), "c", strings.ReplaceAll(javaFile, `\u00fc`, "ü")), "")
	want := strings.Replace(parsed, "ü", "Ã¼", 1)
	if err != nil || summary(c) != want || !strings.Contains(fmt.Sprint(c.Warnings), "seems to be UTF-8") {
		t.Errorf("got %s, %q and %v, want %s and a warning", summary(c), c.Warnings, err, want)
	}
}

func TestLoad_NamesTheCauseWithoutThePassword(t *testing.T) {
	java := func(old, new string) string { return strings.Replace(javaFile, old, new, 1) }
	for _, c := range []struct{ text, want string }{
		{"", "bootstrap.servers is not set"},
		{toUTF16(javaFile), "UTF-16 with a byte-order mark"},
		{strings.Repeat("#", maxFileBytes+1), "larger than 4 MiB"},
		{java("a:9096,", `shop:s3cr@a:9096,`), "entry 1 of bootstrap.servers is invalid"},
		{java("b:9096", "b:9096 # production"), "without quotes or a comment"},
		{javaFile + hostnameCheck + "=https.", `invalid ssl.endpoint.identification.algorithm "https."`},
		{javaFile + hostnameCheck + "=ｈttps", "expected https, none or an empty value"},
		{librdkafkaFile + "sasl.username=", "the username or password is missing"},
		{java("SASL_SSL", `"SASL_SSL"`), `invalid security.protocol "\"SASL_SSL"`},
		{java("security.protocol=SASL_SSL\n", ""), "is set, but security.protocol is not"},
		{java("security.protocol", "SECURITY_PROTOCOL"), `unknown setting "SECURITY_PROTOCOL"`},
		{java("sasl.jaas", "spring.kafka.properties.sasl.jaas"), "sasl.jaas.config=VALUE"},
		{java("sasl.mechanism=SCRAM-SHA-512\n", ""), "GSSAPI (the default) is not supported"},
		{java("SCRAM-SHA-512", "OAUTHBEARER"), "sasl.mechanism OAUTHBEARER is not supported"},
		{java("512\n", "512\\\n"), "unexpected text in the value of sasl.mechanism"},
		{java("512\n", "512 sasl.password=s3cr\n"), "one setting on each line"},
		{java("required \\", "required \\ "), "line 5: invalid sasl.jaas.config: expected"},
		{java(`#";`, `#"`), "line 5: invalid sasl.jaas.config: expected"},
		{java("s3cr", `\us3cr`), `line 5: invalid \u escape`},
		{java("password=", "secret="), "the username or password is missing"},
		{java("username=", `tokenauth="true" username=`), "tokenauth"},
		{java("s3cr", "${env:s3cr}") + "config.providers=env", "sasl.jaas.config refers to a config provider"},
		{javaFile + "sasl.username=other", "both sasl.jaas.config and sasl.username are set"},
		{javaFile + "ssl.keystore.type=PKCS11", "ssl.keystore.type PKCS11 is not supported"},
		{javaFile + "ssl.truststore.location=/missing/ca.pem", "ssl.truststore.location: /missing/ca.pem: file does not exist"},
		{javaFile + "ssl.truststore.location=ca.jks\\\nssl.truststore.password=s3cr", "expected the path of a file"},
		{javaFile + "ssl.keystore.key=s3cr", "cannot read ssl.keystore.key"},
		{librdkafkaFile + "ssl.crl.location=x", "ssl.crl.location is not supported"},
		{strings.Replace(librdkafkaFile, "password=", "password;", 1), `unknown setting "sasl.password"`},
	} {
		if _, err := Load(writeFile(t, t.TempDir(), "c", c.text), ""); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(strings.ToLower(err.Error()), "s3c") {
			t.Errorf("got %v, want %q without the password", err, c.want)
		}
	}
}

func TestLoad_WarnsOfIgnoredSettings(t *testing.T) {
	c, err := Load(writeFile(t, t.TempDir(), "c", librdkafkaFile+"ssl.cipher.suites=x\nenable.ssl.certificate.verification=false\nacks=all"), "")
	if want := "[ignoring enable.ssl.certificate.verification, which is not supported ignoring ssl.cipher.suites, which is not supported]"; err != nil || fmt.Sprint(c.Warnings) != want {
		t.Errorf("got %q and %v, want %s", c.Warnings, err, want)
	}
}

func TestLoad_CopiedDirectoryWithoutKeyStore(t *testing.T) {
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	own, err := ca.IssueUser("shop", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{
		"ca.pem": toUTF16("\ufeff" + ca.Certificate), "key.pem": own.Key, "certificate.pem": own.Certificate,
		"client.properties": "bootstrap.servers=a:1\nsecurity.protocol=SSL\nssl.keystore.location=/missing/keystore.p12",
		"librdkafka.conf": "bootstrap.servers=a:1\nsecurity.protocol=ssl\nssl.ca.location=/missing/ca.pem\nssl.key.location=/missing/key.pem\n" +
			"ssl.certificate.location=certificate.pem\nssl.endpoint.identification.algorithm=none",
	} {
		writeFile(t, dir, name, text)
	}
	c, err := Load(dir, "")
	if id := c.Identity; err != nil || id.RootCAs == nil || id.Certificate.Leaf.Subject.CommonName != "shop" || !id.SkipHostnameVerification {
		t.Errorf("got %+v and %v", id, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(javaFile)
	f.Add(librdkafkaFile)
	f.Fuzz(func(t *testing.T, text string) {
		s, err := parse(text)
		for key := range s {
			if strings.HasSuffix(key, ".location") { // would read a file of this host
				delete(s, key)
			}
		}
		var c Config
		if err == nil {
			c, err = s.config("", "")
		}
		if p := c.Identity.Password; err == nil && (len(c.Bootstrap) == 0 || p.Mechanism != "" && p.Password == "") {
			t.Errorf("accepted the incomplete configuration %s", summary(c))
		}
	})
}
