package remote

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
	xknownhosts "golang.org/x/crypto/ssh/knownhosts"
)

// knownHostsVerifier verifies by all files that ssh would read, and finds the
// machine there as ssh does.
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

// KeyKnown says whether there is a key to verify the machine by, or none is wanted. It does not ask the machine.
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

// knownMachine is a machine with the names that known_hosts files may have it by.
type knownMachine struct {
	db              *knownHosts
	check           ssh.HostKeyCallback
	exact, portless []string
	file            string // where a new machine belongs
}

func (m knownMachine) names() []string { return slices.Concat(m.exact, m.portless) }

// certificateAlgorithms lists the host key algorithms for certificates, best first.
var certificateAlgorithms = []string{
	ssh.CertAlgoED25519v01,
	ssh.CertAlgoECDSA256v01, ssh.CertAlgoECDSA384v01, ssh.CertAlgoECDSA521v01,
	ssh.CertAlgoRSASHA512v01, ssh.CertAlgoRSASHA256v01,
}

// algorithms puts those of certificates first where an authority is known: its own key may have
// another type than those that it has signed.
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

// verifyCertificate also accepts one whose key is known by itself, as ssh does, unless its
// authority is revoked.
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
	if key == nil || caErr != nil {
		return key
	}
	return refused // it has expired, or is another machine's
}

func (m knownMachine) verifyKey(remote net.Addr, offered ssh.PublicKey) (err error) {
	for _, name := range m.exact {
		if err = m.check(name, remote, offered); !knownhosts.IsHostUnknown(err) {
			break
		}
	}
	for _, name := range m.portless { // here only the right key counts
		if knownhosts.IsHostUnknown(err) && m.check(name, remote, offered) == nil {
			return nil
		}
	}
	return knownHostsCause(err, offered, m.db, m.file, xknownhosts.Normalize(m.exact[0]))
}

// knownHostsFiles are the files to look into: those that the Host names, the first
// of which is where a new machine belongs, and the system's. ~/.ssh/known_hosts
// stands for known_hosts2 too, as the two are ssh's default.
func (h Host) knownHostsFiles(system []string) ([]string, error) {
	usual, _ := expandHome("~/.ssh/known_hosts") // without a home there is none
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

// Paths are the files that a field of a Host names, one a line.
func Paths(field string) []string {
	var paths []string
	for line := range strings.Lines(field) {
		if line = strings.TrimSpace(line); line != "" {
			paths = append(paths, line)
		}
	}
	return paths
}

// EachPath returns a field that names files with each of them changed.
func EachPath(field string, change func(path string) string) string {
	paths := Paths(field)
	for i, path := range paths {
		paths[i] = change(path)
	}
	return strings.Join(paths, "\n")
}

// knownNames are the names, as host:port, that known_hosts files may have the
// machine by: as it is written or in small letters, which OpenSSH writes, and then
// without its port, where check_host_key of OpenSSH looks last. An alias has none.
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

// knownHostsCause turns the library's verdict into our causes.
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

// knownHosts holds the entries of known_hosts files, without the lines that cannot be read.
type knownHosts struct {
	*knownhosts.HostKeyDB
	originals map[string]string // a readable copy's name to the file's
}

// original is the name of the file that a person knows.
func (k *knownHosts) original(file string) string { return cmp.Or(k.originals[file], file) }

// readKnownHosts reads those of the files that are there, of which there must be
// one. The library refuses a whole file for one line that it cannot read, such as
// a key of SSH 1 or of a new type; OpenSSH passes over the line (hostkeys_foreach).
func readKnownHosts(files []string, o *options) (*knownHosts, error) {
	present, err := existing(files)
	if err != nil {
		return nil, err
	}
	if db, err := knownhosts.NewDB(present...); err == nil {
		return &knownHosts{HostKeyDB: db}, nil
	}
	dir, err := os.MkdirTemp("", "weir-known-hosts-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it holds public keys
	k := &knownHosts{originals: make(map[string]string)}
	var copies []string
	for i, file := range present {
		readable := filepath.Join(dir, strconv.Itoa(i))
		bad, err := copyReadable(readable, file)
		if err != nil {
			return nil, err
		}
		if _, warned := o.warned.LoadOrStore(file, true); !warned && len(bad) > 0 {
			o.log.Warn("known_hosts has lines that cannot be read; they are ignored", "file", file, "lines", strings.Join(bad, ","))
		}
		k.originals[readable], copies = file, append(copies, readable)
	}
	k.HostKeyDB, err = knownhosts.NewDB(copies...)
	return k, err
}

// existing leaves out the files that are not there. Where none is, the first
// one's absence is the error.
func existing(files []string) (present []string, missing error) {
	for _, file := range files {
		_, err := os.Stat(file)
		switch {
		case err == nil:
			present = append(present, file)
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		default:
			missing = cmp.Or(missing, err)
		}
	}
	if len(present) > 0 {
		missing = nil
	}
	return present, missing
}

// copyReadable copies a file with each line that cannot be read left empty, so that
// the others keep their numbers, and returns the numbers of those.
func copyReadable(to, from string) (bad []string, err error) {
	text, err := os.ReadFile(from)
	if err != nil {
		return nil, err
	}
	lines := bytes.Split(text, []byte("\n"))
	unreadable, err := findUnreadable(to, lines, 0)
	if err != nil {
		return nil, err
	}
	for _, i := range unreadable {
		lines[i] = nil
		bad = append(bad, strconv.Itoa(i+1))
	}
	return bad, os.WriteFile(to, bytes.Join(lines, []byte("\n")), 0o600)
}

// findUnreadable asks the library itself, about ever smaller parts: a second
// parser would not always agree with it. first is the index of the first line.
func findUnreadable(scratch string, lines [][]byte, first int) ([]int, error) {
	if err := os.WriteFile(scratch, bytes.Join(lines, []byte("\n")), 0o600); err != nil {
		return nil, err
	}
	if _, err := xknownhosts.New(scratch); err == nil {
		return nil, nil
	}
	if len(lines) == 1 {
		return []int{first}, nil
	}
	half := len(lines) / 2
	front, err := findUnreadable(scratch, lines[:half], first)
	if err != nil {
		return nil, err
	}
	back, err := findUnreadable(scratch, lines[half:], first+half)
	return append(front, back...), err
}

// krlMagic begins a key revocation list, which ssh-keygen -k makes.
const krlMagic = "SSHKRL\n"

// refuseRevoked returns a callback that refuses keys, and certificates of authorities, that the
// file lists. next judges the others.
func refuseRevoked(file string, next ssh.HostKeyCallback) (ssh.HostKeyCallback, error) {
	if file == "" {
		return next, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("RevokedHostKeys: %w", err)
	}
	if strings.HasPrefix(string(text), krlMagic) {
		return nil, fmt.Errorf("RevokedHostKeys %s is a binary list, which weir does not read: name a file with one public key a line", file)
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
