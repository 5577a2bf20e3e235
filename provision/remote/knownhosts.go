package remote

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
	xknownhosts "golang.org/x/crypto/ssh/knownhosts"
)

// knownHostsVerifier returns a verifier that uses the same files and lookup rules as ssh.
func knownHostsVerifier(h Host, o *options) (verifier, error) {
	files, err := h.knownHostsFiles(o.systemKnownHosts)
	if err != nil {
		return verifier{}, fmt.Errorf("knownHosts: %w", err)
	}
	db, err := readKnownHosts(files, o)
	if err != nil {
		return verifier{}, fmt.Errorf("knownHosts: %w", err)
	}
	exact, portless := h.knownNames()
	m := knownMachine{db: db, check: db.HostKeyCallback(), exact: exact, portless: portless, file: files[0]}
	return verifier{callback: m.verify, algorithms: m.algorithms()}, nil
}

// KeyKnown reports whether a host key is available to verify the machine, or verification is disabled. It does
// not contact the machine.
func (h Host) KeyKnown() bool {
	if strings.TrimSpace(h.HostKey) != "" || h.KnownHosts == "" {
		return strings.TrimSpace(h.HostKey) != "" || h.InsecureIgnoreHostKey
	}
	o := newOptions(nil)
	files, err := h.knownHostsFiles(o.systemKnownHosts)
	if err != nil {
		return false
	}
	db, err := readKnownHosts(files, o)
	if err != nil {
		return false
	}
	exact, portless := h.knownNames()
	return slices.ContainsFunc(slices.Concat(exact, portless), func(name string) bool { return len(db.HostKeyAlgorithms(name)) > 0 })
}

// knownMachine holds the names under which a machine may be listed in known_hosts files.
type knownMachine struct {
	db              *knownHosts
	check           ssh.HostKeyCallback
	exact, portless []string
	file            string // the file to which new hosts should be added
}

func (m knownMachine) names() []string { return slices.Concat(m.exact, m.portless) }

// certificateAlgorithms lists the host key algorithms for certificates, in order of preference.
var certificateAlgorithms = []string{
	ssh.CertAlgoED25519v01,
	ssh.CertAlgoECDSA256v01, ssh.CertAlgoECDSA384v01, ssh.CertAlgoECDSA521v01,
	ssh.CertAlgoRSASHA512v01, ssh.CertAlgoRSASHA256v01,
}

// algorithms returns the host key algorithms to offer. If a CA is known for the machine, all certificate
// algorithms come first, because the CA's key type may differ from that of the keys it signed.
func (m knownMachine) algorithms() []string {
	var known []string
	for _, name := range m.names() {
		known = append(known, m.db.HostKeyAlgorithms(name)...)
	}
	if slices.ContainsFunc(known, func(a string) bool { return strings.Contains(a, "-cert-") }) {
		known = slices.Concat(certificateAlgorithms, known)
	}
	return knownFirst(known)
}

func (m knownMachine) verify(_ string, remote net.Addr, offered ssh.PublicKey) error {
	if certificate, ok := offered.(*ssh.Certificate); ok {
		return m.verifyCertificate(remote, certificate)
	}
	return m.verifyKey(remote, offered)
}

// verifyCertificate verifies a host certificate. Like ssh, it also accepts a certificate whose key is listed as
// a plain key, unless the CA is revoked.
func (m knownMachine) verifyCertificate(remote net.Addr, offered *ssh.Certificate) (refused error) {
	for _, name := range m.names() {
		err := m.check(name, remote, offered)
		if err == nil {
			return nil
		}
		refused = cmp.Or(refused, err)
	}
	caErr, key := m.verifyKey(remote, offered.SignatureKey), m.verifyKey(remote, offered.Key)
	if keyErr, ok := errors.AsType[*HostKeyError](caErr); ok && keyErr.Revoked {
		return caErr
	}
	keyErr, ok := errors.AsType[*HostKeyError](key)
	if revoked := ok && keyErr.Revoked; !revoked && m.matchesWildcard(offered) {
		return nil
	}
	if key == nil || caErr != nil {
		return key
	}
	return refused // the certificate has expired or is for a different host
}

// matchesWildcard reports whether the certificate is valid for the machine through a principal with * or ?, as OpenSSH
// accepts from 10.3 on. x/crypto compares principals literally. The caller must have checked for revocations.
func (m knownMachine) matchesWildcard(offered *ssh.Certificate) bool {
	signed := func(k knownhosts.PublicKey) bool {
		return k.Cert && bytes.Equal(k.Marshal(), offered.SignatureKey.Marshal())
	}
	for _, name := range m.names() {
		if offered.CertType != ssh.HostCert || !slices.ContainsFunc(m.db.HostKeys(name), signed) {
			continue
		}
		host, _, _ := net.SplitHostPort(name)
		for _, principal := range offered.ValidPrincipals {
			matches, _ := path.Match(principal, host)
			// Unlike path.Match, OpenSSH has no character classes and no escapes.
			if matches && !strings.ContainsAny(principal, `[\`) {
				return new(ssh.CertChecker).CheckCert(principal, offered) == nil
			}
		}
	}
	return false
}

func (m knownMachine) verifyKey(remote net.Addr, offered ssh.PublicKey) (err error) {
	for _, name := range m.exact {
		if err = m.check(name, remote, offered); !knownhosts.IsHostUnknown(err) {
			break
		}
	}
	for _, name := range m.portless { // a mismatch under a portless name is ignored
		if knownhosts.IsHostUnknown(err) && m.check(name, remote, offered) == nil {
			return nil
		}
	}
	return knownHostsCause(err, offered, m.db, m.file, xknownhosts.Normalize(m.exact[0]))
}

// knownHostsFiles returns the files to search: the Host's files, followed by the system-wide ones. New hosts
// should be added to the first file. ~/.ssh/known_hosts implies known_hosts2, because ssh uses both by default.
func (h Host) knownHostsFiles(system []string) ([]string, error) {
	usual, _ := expandHome("~/.ssh/known_hosts") // empty if there is no home directory
	var files []string
	for _, named := range Paths(h.KnownHosts) {
		file, err := expandHome(named)
		if err != nil {
			return nil, err
		}
		if files = append(files, file); filepath.Clean(file) == usual {
			files = append(files, file+"2")
		}
	}
	return append(files, system...), nil
}

// Paths splits a Host field that lists one file per line.
func Paths(field string) []string {
	var paths []string
	for line := range strings.Lines(field) {
		if line = strings.TrimSpace(line); line != "" {
			paths = append(paths, line)
		}
	}
	return paths
}

// EachPath applies change to every path in a Host field that lists files, and returns the new field value.
func EachPath(field string, change func(path string) string) string {
	paths := Paths(field)
	for i, path := range paths {
		paths[i] = change(path)
	}
	return strings.Join(paths, "\n")
}

// knownNames returns the names, as host:port, under which the machine may be listed in known_hosts. exact has
// the name as written and in lowercase, which is how OpenSSH stores it. portless has the same names with the
// default port, which check_host_key in OpenSSH tries last. An alias never has a port.
func (h Host) knownNames() (exact, portless []string) {
	host, port := h.bareAddress(), h.port()
	if h.HostKeyAlias != "" {
		host, port = h.HostKeyAlias, strconv.Itoa(DefaultPort)
	}
	for _, spelling := range slices.Compact([]string{host, strings.ToLower(host)}) {
		exact = append(exact, net.JoinHostPort(spelling, port))
		if port != strconv.Itoa(DefaultPort) {
			portless = append(portless, net.JoinHostPort(spelling, strconv.Itoa(DefaultPort)))
		}
	}
	return exact, portless
}

// knownHostsCause converts an error from the knownhosts library to this package's error types.
func knownHostsCause(err error, offered ssh.PublicKey, db *knownHosts, file, name string) error {
	var revoked *xknownhosts.RevokedError
	var keyErr *xknownhosts.KeyError
	switch {
	case errors.As(err, &revoked):
		return &HostKeyError{Offered: fingerprint(offered), Revoked: true}
	case errors.As(err, &keyErr) && len(keyErr.Want) == 0:
		return &UnknownHostError{Offered: fingerprint(offered), File: file, Name: name}
	case errors.As(err, &keyErr):
		mismatch := &HostKeyError{Offered: fingerprint(offered), File: db.original(keyErr.Want[0].Filename), Name: name}
		for _, known := range keyErr.Want {
			mismatch.Expected = append(mismatch.Expected, fmt.Sprintf("%s (%s:%d)", fingerprint(known.Key), db.original(known.Filename), known.Line))
		}
		return mismatch
	}
	return err
}

// krlMagic is the header of a binary key revocation list, as created by ssh-keygen -k.
const krlMagic = "SSHKRL\n"

// refuseRevoked returns a callback that rejects the keys listed in file, as well as certificates signed by
// them. All other keys are passed to next.
func refuseRevoked(file string, next ssh.HostKeyCallback) (ssh.HostKeyCallback, error) {
	if file == "" {
		return next, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("RevokedHostKeys: %w", err)
	}
	if strings.HasPrefix(string(text), krlMagic) {
		return nil, fmt.Errorf("RevokedHostKeys %s: binary key revocation lists are not supported; use a text file with one public key per line", file)
	}
	revoked, err := parseKeys(string(text))
	if err != nil {
		return nil, fmt.Errorf("RevokedHostKeys %s: %w", file, err)
	}
	return func(name string, remote net.Addr, offered ssh.PublicKey) error {
		keys := []ssh.PublicKey{offered}
		if certificate, ok := offered.(*ssh.Certificate); ok {
			keys = []ssh.PublicKey{certificate.Key, certificate.SignatureKey}
		}
		if slices.ContainsFunc(keys, func(key ssh.PublicKey) bool { return contains(revoked, key) }) {
			return &HostKeyError{Offered: fingerprint(offered), Revoked: true}
		}
		return next(name, remote, offered)
	}, nil
}

func contains(keys []ssh.PublicKey, key ssh.PublicKey) bool {
	return slices.ContainsFunc(keys, func(k ssh.PublicKey) bool { return bytes.Equal(k.Marshal(), key.Marshal()) })
}
