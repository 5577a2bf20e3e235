package certificate

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"weir/provision/message/hint"
)

// MaxRequestBytes limits the size of a request file. A request with a large key and its text dump, in UTF-16, has about 30 kB.
const MaxRequestBytes = 256 << 10

// The smallest keys that are accepted (NIST SP 800-131A; Java does not offer P-224 for TLS).
const (
	minRSABits   = 2048
	minCurveBits = 256
)

const newRequestHint = "create a key and a request with `openssl req -new -newkey rsa:3072 -nodes -keyout key.pem -subj /OU=users/CN=USER -out request.csr`"

// ParseRequest parses a PKCS #10 certificate signing request in PEM, DER or bare base64, and verifies its key and signature.
// The request's subject and extensions are not checked, and must not be trusted.
func ParseRequest(file []byte) (*x509.CertificateRequest, error) {
	der, err := requestDER(file)
	if err != nil {
		return nil, err
	}
	request, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, hint.Wrap(unparsable(der, err), newRequestHint)
	}
	if err := checkKeyStrength(request); err != nil {
		return nil, hint.Wrap(err, newRequestHint)
	}
	if err := request.CheckSignature(); err != nil {
		return nil, hint.Wrap(fmt.Errorf("cannot verify the signature of the request: %w", err), newRequestHint)
	}
	return request, nil
}

// requestDER returns the DER encoding of the one request in a file.
func requestDER(file []byte) ([]byte, error) {
	if len(file) > MaxRequestBytes {
		return nil, fmt.Errorf("the file is larger than %d KiB, so it is not a certificate signing request", MaxRequestBytes>>10)
	}
	if isDER(file) {
		return file, nil
	}
	blocks, err := DecodePEM(file)
	if err != nil {
		return nil, hint.Wrap(err, "copy the request again, with its BEGIN and END lines")
	}
	if len(blocks) == 0 {
		return bareBase64(file)
	}
	var requests [][]byte
	for _, b := range blocks {
		if strings.HasSuffix(b.Type, "CERTIFICATE REQUEST") { // keytool and certreq write NEW CERTIFICATE REQUEST
			requests = append(requests, b.Bytes)
		}
	}
	switch len(requests) {
	case 0:
		return nil, hint.Wrap(fmt.Errorf("the file contains a PEM block of type %s, but no CERTIFICATE REQUEST", blocks[0].Type), newRequestHint)
	case 1:
		return requests[0], nil
	}
	return nil, hint.Wrap(fmt.Errorf("the file contains %d certificate signing requests", len(requests)), "put each request in a separate file")
}

// isDER reports whether a file starts with an ASN.1 sequence of more than 127 bytes. No text starts with these two bytes.
func isDER(file []byte) bool {
	const sequence, oneLengthByte, twoLengthBytes = 0x30, 0x81, 0x82
	return len(file) > 1 && file[0] == sequence && (file[1] == oneLengthByte || file[1] == twoLengthBytes)
}

// bareBase64 decodes a request that was saved without its BEGIN and END lines.
func bareBase64(file []byte) ([]byte, error) {
	text, err := toUTF8(file)
	if err != nil {
		return nil, err
	}
	switch text = bytes.Join(bytes.Fields(text), nil); {
	case len(text) == 0:
		return nil, errors.New("the file is empty")
	case bytes.IndexByte(text, 0) >= 0:
		return nil, hint.Wrap(errors.New("the file is binary, or UTF-16 without a byte-order mark"), "save the request as PEM in UTF-8, or as DER")
	}
	der, err := base64.StdEncoding.DecodeString(string(text))
	if err != nil || !isDER(der) {
		return nil, hint.Wrap(errors.New("the file has no line -----BEGIN CERTIFICATE REQUEST-----, and is neither DER nor base64"), newRequestHint)
	}
	return der, nil
}

// unparsable returns the reason why DER data is not a request.
func unparsable(der []byte, cause error) error {
	if _, err := x509.ParseCertificate(der); err == nil {
		return errors.New("the file contains a certificate, not a certificate signing request")
	}
	if _, err := ParseKeyDER(der); err == nil {
		return errors.New("the file contains a private key, not a certificate signing request")
	}
	_, malformed := errors.AsType[asn1.StructuralError](cause)
	if _, truncated := errors.AsType[asn1.SyntaxError](cause); malformed || truncated { // their messages list parser internals
		return errors.New("the certificate signing request is truncated or corrupt")
	}
	return fmt.Errorf("invalid certificate signing request: %w", cause)
}

func checkKeyStrength(request *x509.CertificateRequest) error {
	switch key := request.PublicKey.(type) {
	case *rsa.PublicKey:
		if bits := key.N.BitLen(); bits < minRSABits {
			return fmt.Errorf("the request has an RSA key of %d bits, but at least %d are required", bits, minRSABits)
		}
	case *ecdsa.PublicKey:
		if curve := key.Params(); curve.BitSize < minCurveBits {
			return fmt.Errorf("the request has a key on the curve %s, but P-256, P-384 or P-521 is required", curve.Name)
		}
	default: // Kafka cannot load other keys from PEM files
		return errors.New("the key of the request is neither RSA nor ECDSA")
	}
	return nil
}

// checkPlain returns an error unless a request asks for the subject and nothing else.
func checkPlain(request *x509.CertificateRequest, subject pkix.Name) error {
	if got := distinguishedName(request.RawSubject); got != subject.String() {
		return fmt.Errorf("the request has the subject %q instead of %q", got, subject)
	}
	// request.Extensions omits attributes that other CAs read, such as Microsoft's extension requests and template names.
	var info struct {
		Version            int
		Subject, PublicKey asn1.RawValue
		Attributes         []asn1.RawValue `asn1:"tag:0"`
	}
	if _, err := asn1.Unmarshal(request.RawTBSCertificateRequest, &info); err != nil || len(info.Attributes) > 0 {
		return errors.New("the request has extensions or attributes")
	}
	return nil
}

// distinguishedName formats a DER-encoded name as Kafka does (RFC 2253). A parsed [pkix.Name] hides repeated and reordered
// attributes, which change the principal.
func distinguishedName(der []byte) string {
	var name pkix.RDNSequence
	if _, err := asn1.Unmarshal(der, &name); err != nil {
		return ""
	}
	return name.String()
}
