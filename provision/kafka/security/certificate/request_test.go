package certificate

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

const shopRequest = "openssl req -config /dev/null $new -keyout shop.key -subj /OU=users/CN=shop -out shop.csr\n"

func TestParseRequest_FilesAsUsersSaveThem(t *testing.T) {
	dir := runPKI(t, shopRequest+"openssl req -in shop.csr -outform der -out shop.der; openssl req -in shop.csr -text -out shop.txt; openssl x509 -in root.crt -outform der -out root.der")
	text, der := read(t, dir, "shop.csr"), read(t, dir, "shop.der")
	lines := strings.Split(strings.TrimSpace(text), "\n")
	utf16 := func(bom unicode.BOMPolicy) string {
		encoded, _ := unicode.UTF16(unicode.LittleEndian, bom).NewEncoder().String(text) // ASCII always encodes
		return encoded
	}
	for _, c := range []struct{ name, file, want string }{
		{"PEM", text, ""},
		{"DER", der, ""},
		{"byte-order mark and CRLF", "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), ""},
		{"UTF-16", utf16(unicode.UseBOM), ""},
		{"keytool", strings.ReplaceAll(text, "CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST"), ""},
		{"text dump", read(t, dir, "shop.txt"), ""},
		{"indented in a message", "0 problems, please sign:\n  " + strings.ReplaceAll(text, "\n", "\n  ") + "Thanks", ""},
		{"one line", strings.Join(lines, " "), ""},
		{"bare base64", strings.Join(lines[1:len(lines)-1], "\r\n"), ""},
		{"after its key", read(t, dir, "shop.key") + text, ""},
		{"empty", "\n", "the file is empty"},
		{"prose", "see attachment", "has no line -----BEGIN CERTIFICATE REQUEST-----"},
		{"UTF-16 without a mark", utf16(unicode.IgnoreBOM), "UTF-16 without a byte-order mark"},
		{"key", read(t, dir, "shop.key"), "type PRIVATE KEY, but no CERTIFICATE REQUEST"},
		{"certificate", read(t, dir, "root.crt"), "type CERTIFICATE, but no CERTIFICATE REQUEST"},
		{"certificate in DER", read(t, dir, "root.der"), "contains a certificate, not"},
		{"two requests", text + text, "contains 2 certificate signing requests"},
		{"no END line", strings.Join(lines[:len(lines)-1], "\n"), "is truncated or corrupt"},
		{"line missing", strings.Join(slices.Delete(slices.Clone(lines), 2, 3), "\n"), "is truncated or corrupt"},
		{"altered subject", strings.Replace(der, "shop", "shoq", 1), "cannot verify the signature"},
		{"too large", text + strings.Repeat(" ", MaxRequestBytes), "larger than 256 KiB"},
	} {
		t.Run(c.name, func(t *testing.T) {
			request, err := ParseRequest([]byte(c.file))
			if wantError(t, err, c.want); err == nil && string(request.Raw) != der {
				t.Error("got a different request")
			}
		})
	}
}

func TestParseRequest_KeyStrength(t *testing.T) {
	for key, want := range map[string]string{
		"rsa:2048":                            "",
		"ec -pkeyopt ec_paramgen_curve:P-384": "",
		"rsa:1024":                            "RSA key of 1024 bits",
		"rsa:512":                             "RSA key of 512 bits",
		"ec -pkeyopt ec_paramgen_curve:P-224": "curve P-224",
		"ed25519":                             "neither RSA nor ECDSA",
	} {
		t.Run(key, func(t *testing.T) {
			_, err := ParseRequest([]byte(read(t, runPKI(t, "openssl req -newkey "+key+" -nodes -keyout k -subj /CN=x -out x.csr"), "x.csr")))
			wantError(t, err, want)
		})
	}
}

func parseRequest(t *testing.T, dir, name string) *x509.CertificateRequest {
	t.Helper()
	request, err := ParseRequest([]byte(read(t, dir, name)))
	if err != nil {
		t.Fatal(err)
	}
	return request
}

func TestSignUser_TakesOnlyTheKeyFromTheRequest(t *testing.T) {
	dir := runPKI(t, `issuer issuer 90; openssl req $new -keyout shop.key -subj /CN=broker -out shop.csr \
		-addext basicConstraints=CA:TRUE -addext subjectAltName=IP:192.0.2.1 -addext extendedKeyUsage=serverAuth`)
	now := time.Now().Truncate(time.Second)
	generated, err := NewCA("test", now)
	wantError(t, err, "")
	company, _, err := LoadExternalCA(dir, "issuer.pem", "")
	wantError(t, err, "")
	for name, ca := range map[string]Pair{"generated CA": generated, "company CA": company.In(dir)} {
		t.Run(name, func(t *testing.T) {
			issued, err := ca.SignUser(parseRequest(t, dir, "shop.csr"), "shop", 30*day, now)
			if err != nil {
				t.Fatal(err)
			}
			c, _ := Parse(issued.Certificate)
			if got := distinguishedName(c.RawSubject); got != "CN=shop,OU=users" || c.IsCA || len(c.IPAddresses) > 0 || issued.Key != "" ||
				!slices.Equal(c.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}) || !c.NotAfter.Equal(now.Add(30*day)) {
				t.Errorf("got %s, CA %t, addresses %v, usages %v, until %s", got, c.IsCA, c.IPAddresses, c.ExtKeyUsage, c.NotAfter)
			}
			issued.Key = read(t, dir, "shop.key")
			wantError(t, issued.Check(), "")
			wantError(t, issued.CheckClient(ca.Certificate, now), "")
		})
	}
}

func TestSignUser_WithSigningCommand(t *testing.T) {
	const verbatim = "touch called; openssl x509 -req -CA issuer.crt -CAkey issuer.key -days 30 -copy_extensions copy"
	for _, c := range []struct {
		name, request, command, want string
		called                       bool
	}{
		{"the user's subject", "-subj /OU=users/CN=shop", verbatim, "", true},
		{"a super user", "-subj /CN=broker", verbatim, `has the subject "CN=broker" instead of "CN=shop,OU=users"`, false},
		{"reversed subject", "-subj /CN=shop/OU=users", verbatim, `has the subject "OU=users,CN=shop"`, false},
		{"repeated name", "-subj /OU=users/CN=broker/CN=shop", verbatim, `has the subject "CN=shop,CN=broker,OU=users"`, false},
		{"extensions", "-subj /OU=users/CN=shop -addext subjectAltName=IP:192.0.2.1", verbatim, "has extensions or attributes", false},
		{"signer changes the subject", "-subj /OU=users/CN=shop", verbatim + " -subj /CN=shop/OU=users", "returned a certificate for", true},
		{"signer issues a CA", "-subj /OU=users/CN=shop", verbatim + " -extfile ca.ext", "is a CA certificate", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := runPKI(t, "issuer issuer 90; openssl req -config /dev/null $new -keyout shop.key -out shop.csr "+c.request)
			ca, _, err := LoadExternalCA(dir, "issuer.pem", c.command)
			wantError(t, err, "")
			_, err = ca.In(dir).SignUser(parseRequest(t, dir, "shop.csr"), "shop", year, time.Now())
			wantError(t, err, c.want)
			if _, err := os.Stat(filepath.Join(dir, "called")); (err == nil) != c.called {
				t.Errorf("the signing command ran: got %t, want %t", err == nil, c.called)
			}
		})
	}
}
