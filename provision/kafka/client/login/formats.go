package login

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/kafka/security/certificate"
)

// StoreError reports a key store or trust store that weir cannot read. It never includes the content.
type StoreError struct {
	// File is the path on the machine, or the name of the setting that holds the store.
	File string
	Err  error
}

func (e *StoreError) Error() string { return fmt.Sprintf("cannot read %s: %v", e.File, e.Err) }

func (e *StoreError) Unwrap() error { return e.Err }

var (
	errEmpty         = errors.New("the file is missing or empty")
	errStorePassword = errors.New("incorrect store password")
)

// Stores are recognized by their content, because Java also loads JKS and PKCS #12 under either type.
var (
	jksMagic   = []byte{0xfe, 0xed, 0xfe, 0xed}
	jceksMagic = []byte{0xce, 0xce, 0xce, 0xce}
	pemMarker  = []byte("-----BEGIN")
)

// store is the content of a key store or trust store.
type store struct {
	keys         []crypto.Signer
	certificates []*x509.Certificate
}

// addCertificate skips a certificate that Go cannot parse: the CA bundles of operating systems have some.
func (s *store) addCertificate(der []byte) {
	if c, err := x509.ParseCertificate(der); err == nil {
		s.certificates = append(s.certificates, c)
	}
}

// readKeyStore returns the keys of a store, each with its certificate chain.
func readKeyStore(text []byte, password, keyPassword string) (entries []tls.Certificate, err error) {
	keyPassword = cmp.Or(keyPassword, password)
	s, err := readStore(text, password, &keyPassword)
	if err != nil {
		return nil, err
	}
	for _, key := range s.keys {
		leaf := certificate.IndexOfKey(s.certificates, key)
		if leaf < 0 {
			continue
		}
		entry := tls.Certificate{PrivateKey: key, Leaf: s.certificates[leaf]}
		for _, c := range certificate.Chain(entry.Leaf, s.certificates) {
			entry.Certificate = append(entry.Certificate, c.Raw)
		}
		entries = append(entries, entry)
	}
	if len(entries) == 0 {
		return nil, errors.New("the keystore contains no private key with a valid X.509 certificate")
	}
	return entries, nil
}

// chooseKey returns the first entry that the brokers would accept from a client. A store may also hold expired keys, or keys
// for other listeners.
func chooseKey(entries []tls.Certificate, trusted *x509.CertPool) tls.Certificate {
	accepted := func(entry tls.Certificate) bool {
		intermediates := x509.NewCertPool()
		for _, der := range entry.Certificate[1:] {
			if c, err := x509.ParseCertificate(der); err == nil {
				intermediates.AddCert(c)
			}
		}
		_, err := entry.Leaf.Verify(x509.VerifyOptions{Roots: trusted, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
		return err == nil
	}
	if len(entries) == 1 {
		return entries[0]
	}
	i := slices.IndexFunc(entries, accepted)
	if i < 0 {
		i = slices.IndexFunc(entries, func(entry tls.Certificate) bool { return time.Now().Before(entry.Leaf.NotAfter) })
	}
	return entries[max(i, 0)]
}

// readTrustStore returns the certificates of a store. Like Java, it accepts a key store in its place.
func readTrustStore(text []byte, password string) ([]*x509.Certificate, error) {
	s, err := readStore(text, password, nil)
	if err == nil && len(s.certificates) == 0 {
		err = errors.New("the truststore contains no certificates")
	}
	return s.certificates, err
}

// readStore reads PEM, JKS or PKCS #12. With a nil keyPassword, the caller needs no keys.
func readStore(text []byte, password string, keyPassword *string) (store, error) {
	switch {
	case len(text) == 0:
		return store{}, errEmpty
	case bytes.HasPrefix(text, jksMagic):
		return readJKS(text, password, keyPassword)
	case bytes.HasPrefix(text, jceksMagic):
		return store{}, errors.New("the JCEKS format is not supported")
	case bytes.Contains(text, pemMarker):
		return readPEM(text, keyPassword)
	}
	return readPKCS12(text, password)
}

func readPEM(text []byte, keyPassword *string) (s store, err error) {
	blocks, _ := certificate.DecodePEM(text) // Kafka skips damaged blocks too
	for _, block := range blocks {
		if strings.HasSuffix(block.Type, "CERTIFICATE") {
			s.addCertificate(block.Bytes)
		}
	}
	if keyPassword == nil {
		return s, nil
	}
	key, err := certificate.ParseKey(text, *keyPassword)
	s.keys = []crypto.Signer{key}
	return s, err
}

// jksDigestPrefix is the text between the password and the content in the digest of a JKS file.
const jksDigestPrefix = "Mighty Aphrodite"

// loadJKS parses a JKS file. Like Java, it skips the integrity check if there is no password.
func loadJKS(text []byte, password string) (keystore.KeyStore, error) {
	jks := keystore.New(keystore.WithOrderedAliases())
	reader := bytes.NewReader(text)
	err := jks.Load(reader, []byte(password))
	if err == nil || !strings.Contains(err.Error(), "invalid digest") { // the library has no error value for it
		return jks, err
	}
	if password != "" {
		return jks, errStorePassword
	}
	// The library cannot skip the check, so replace the digest that it has just read with an empty password's digest.
	content := text[:len(text)-reader.Len()-sha1.Size]
	digest := sha1.Sum(slices.Concat([]byte(jksDigestPrefix), content))
	err = jks.Load(bytes.NewReader(slices.Concat(content, digest[:])), nil)
	return jks, err
}

func readJKS(text []byte, password string, keyPassword *string) (s store, err error) {
	jks, err := loadJKS(text, password)
	if err != nil {
		return s, err
	}
	for _, alias := range jks.Aliases() {
		if entry, err := jks.GetTrustedCertificateEntry(alias); err == nil {
			s.addCertificate(entry.Certificate.Content)
			continue
		}
		chain, err := jks.GetPrivateKeyEntryCertificateChain(alias)
		if err != nil || len(chain) == 0 {
			continue
		}
		if keyPassword == nil {
			s.addCertificate(chain[0].Content) // the only certificate of a key entry that Java trusts
			continue
		}
		entry, err := jks.GetPrivateKeyEntry(alias, []byte(*keyPassword))
		if err != nil {
			return s, fmt.Errorf("key %q: %w", alias, errStorePassword)
		}
		if key, err := certificate.ParseKeyDER(entry.PrivateKey); err == nil {
			s.keys = append(s.keys, key)
		}
		for _, c := range chain {
			s.addCertificate(c.Content)
		}
	}
	return s, nil
}

func readPKCS12(text []byte, password string) (s store, err error) {
	key, leaf, chain, err := pkcs12.DecodeChain(text, password)
	if signer, ok := key.(crypto.Signer); ok && err == nil {
		return store{[]crypto.Signer{signer}, append([]*x509.Certificate{leaf}, chain...)}, nil
	}
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return s, errStorePassword
	}
	for _, password := range []string{password, ""} { // Java ignores the password of a store that has no MAC
		if s.certificates, err = pkcs12.DecodeTrustStore(text, password); err == nil {
			return s, nil
		}
	}
	//lint:ignore SA1019 ToPEM is the only function that reads several keys; ParseKeyDER ignores its wrong labels.
	blocks, err := pkcs12.ToPEM(text, password)
	for _, block := range blocks {
		if block.Type == "CERTIFICATE" {
			s.addCertificate(block.Bytes)
		} else if key, err := certificate.ParseKeyDER(block.Bytes); err == nil {
			s.keys = append(s.keys, key)
		}
	}
	return s, err
}
