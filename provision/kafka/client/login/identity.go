package login

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine/properties"
)

// Identity holds the TLS and SASL credentials of a Kafka client.
type Identity struct {
	// Plain is true if connections are not encrypted.
	Plain bool
	// Certificate is the client certificate, if any. RootCAs holds the trusted CAs; nil means the system roots.
	Certificate tls.Certificate
	RootCAs     *x509.CertPool
	trusted     []*x509.Certificate
	keyFile     string
	// SkipHostnameVerification disables hostname verification. The certificate must still be signed by a trusted CA.
	SkipHostnameVerification bool
	// Password holds the SASL credentials. Its mechanism is empty if SASL is not used.
	Password adminapi.Login
}

// newIdentity is like [NewIdentity], but first resolves the references to weir's secrets files.
func newIdentity(settings, files map[string]string) (id Identity, err error) {
	for key, value := range settings {
		if reference := kafka.SecretReference.FindStringSubmatch(value); reference != nil {
			secrets, err := properties.ParseUTF8(files[reference[1]])
			if err != nil {
				return id, fmt.Errorf("cannot parse secrets file %s", reference[1])
			}
			settings[key] = secrets[reference[2]]
		}
	}
	return NewIdentity(settings, files)
}

// NewIdentity builds an Identity from Java client settings. files holds the contents of the files that they
// reference, by path. Errors never include file contents, which may hold private keys.
func NewIdentity(settings, files map[string]string) (id Identity, err error) {
	protocol := settings["security.protocol"] // unset in a broker's server.properties, which implies weir's mTLS listener
	id.Plain = protocol != "" && !strings.HasSuffix(protocol, kafka.SSL)
	if strings.HasPrefix(protocol, "SASL_") {
		id.Password.Mechanism = settings["sasl.mechanism"]
		if id.Password.User, id.Password.Password, err = listener.Credentials(settings["sasl.jaas.config"]); err != nil {
			return id, err
		}
	}
	if id.Plain {
		return id, nil
	}
	name, named := settings["ssl.endpoint.identification.algorithm"]
	id.SkipHostnameVerification = named && name == ""
	file, text := settings[trustStore], files[settings[trustStore]]
	if file == "" { // the PEM text may be in the settings themselves (KIP-651)
		file, text = "ssl.truststore.certificates", settings["ssl.truststore.certificates"]
	}
	if text != "" || settings[trustStore] != "" {
		if id.trusted, err = readTrustStore([]byte(text), settings["ssl.truststore.password"]); err != nil {
			return id, &StoreError{File: file, Err: err}
		}
		id.RootCAs = x509.NewCertPool()
		for _, c := range id.trusted {
			id.RootCAs.AddCert(c)
		}
	}
	if id.keyFile, text = settings[keyStore], files[settings[keyStore]]; id.keyFile == "" {
		id.keyFile, text = "ssl.keystore.key", strings.TrimSpace(settings["ssl.keystore.key"]+"\n"+settings["ssl.keystore.certificate.chain"])
	}
	if text != "" || settings[keyStore] != "" {
		entries, err := readKeyStore([]byte(text), settings["ssl.keystore.password"], settings["ssl.key.password"])
		if err != nil {
			return id, &StoreError{File: id.keyFile, Err: err}
		}
		id.Certificate = chooseKey(entries, id.RootCAs)
	} else if protocol == "" {
		return id, errors.New("the broker configuration does not specify a certificate")
	}
	return id, nil
}

// PEM returns the identity as weir's jobs read it: the key, its certificate, those that are trusted, and a block LOGIN with what is
// no certificate, in JSON. host is the address of the broker that it was read from.
func (id Identity) PEM(host string) (string, error) {
	var text strings.Builder
	block := func(kind string, content []byte) { _ = pem.Encode(&text, &pem.Block{Type: kind, Bytes: content}) } // writing to a strings.Builder cannot fail
	if id.Certificate.PrivateKey != nil {
		key, err := x509.MarshalPKCS8PrivateKey(id.Certificate.PrivateKey)
		if err != nil {
			return "", err
		}
		block("PRIVATE KEY", key)
	}
	for _, c := range id.Certificate.Certificate {
		block("CERTIFICATE", c)
	}
	for _, c := range id.trusted {
		block("TRUSTED CERTIFICATE", c.Raw)
	}
	more, err := json.Marshal(extra{id.SkipHostnameVerification || id.missingSANs(host), id.Password.Mechanism, id.Password.Password, id.Plain, id.Password.User})
	block(loginBlock, more)
	return text.String(), err
}

// loginBlock is the type of the PEM block that holds the non-certificate settings.
const loginBlock = "LOGIN"

// extra holds the non-certificate settings that are stored as JSON in the LOGIN block.
type extra struct {
	AnyName   bool   `json:"anyName"`
	Mechanism string `json:"mechanism"`
	Password  string `json:"password"`
	Plain     bool   `json:"plain"`
	User      string `json:"user"`
}

// missingSANs reports whether jobs cannot verify host names, because the brokers' certificates match theirs only by Java's rules.
func (id Identity) missingSANs(host string) bool {
	c := id.Certificate.Leaf
	return c != nil && (len(c.DNSNames)+len(c.IPAddresses) == 0 || c.VerifyHostname(host) != nil && certificate.MatchHost(c, host) == nil)
}

// JavaSettings converts the output of [Identity.PEM] to Java client settings.
func JavaSettings(text string) (properties.File, error) {
	var more extra
	var key, chain, trusted strings.Builder
	for block, others := pem.Decode([]byte(text)); block != nil; block, others = pem.Decode(others) {
		var err error
		switch block.Type {
		case loginBlock:
			err = json.Unmarshal(block.Bytes, &more)
		case "CERTIFICATE":
			err = pem.Encode(&chain, block)
		case "TRUSTED CERTIFICATE":
			err = pem.Encode(&trusted, &pem.Block{Type: "CERTIFICATE", Bytes: block.Bytes})
		default:
			err = pem.Encode(&key, block)
		}
		if err != nil {
			return nil, err
		}
	}
	var all []properties.Setting
	add := func(key, value string) { all = append(all, properties.Setting{Key: key, Value: value}) }
	protocol := kafka.SSL
	if more.Plain {
		protocol = kafka.Plaintext
	}
	if more.Mechanism != "" {
		protocol = "SASL_" + protocol
		add("sasl.mechanism", more.Mechanism)
		add("sasl.jaas.config", listener.LoginSetting(more.Mechanism, more.User, more.Password))
	}
	add("security.protocol", protocol)
	if key.Len() > 0 {
		add("ssl.keystore.type", "PEM")
		add("ssl.keystore.key", key.String())
		add("ssl.keystore.certificate.chain", chain.String())
	}
	if trusted.Len() > 0 {
		add("ssl.truststore.type", "PEM")
		add("ssl.truststore.certificates", trusted.String())
	}
	if more.AnyName {
		add("ssl.endpoint.identification.algorithm", "")
	}
	return properties.File{{Settings: all}}, nil
}
