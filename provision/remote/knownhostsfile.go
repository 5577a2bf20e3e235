package remote

import (
	"bufio"
	"cmp"
	"encoding/base64"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
)

// knownHosts holds the entries of known_hosts files, excluding lines that cannot be parsed.
type knownHosts struct {
	*knownhosts.HostKeyDB
	originals map[string]string // maps the path of a cleaned copy to the original path
}

// original returns the user's file name for a path that may be a temporary copy.
func (k *knownHosts) original(file string) string { return cmp.Or(k.originals[file], file) }

// readKnownHosts reads the files that exist; at least one must. Like OpenSSH (hostkeys_foreach), it skips invalid
// lines, such as an SSH-1 key or a new key type. So does the library, but it rejects a file that has an oversized
// line or only invalid ones.
func readKnownHosts(files []string, o *options) (*knownHosts, error) {
	present, err := existing(files)
	if err != nil {
		return nil, err
	}
	for _, file := range present {
		if err := warnAboutInvalidLines(file, o); err != nil {
			return nil, err
		}
	}
	if db, err := knownhosts.NewDB(present...); err == nil {
		return &knownHosts{HostKeyDB: db}, nil
	}
	return readKnownHostsCopies(present)
}

// readKnownHostsCopies reads copies of the files without their oversized lines, and skips a file that has no valid
// entry. Only the library decides which entries are valid, because a second parser could drop a revoked key.
func readKnownHostsCopies(files []string) (*knownHosts, error) {
	dir, err := os.MkdirTemp("", "weir-known-hosts-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) // contains only public keys
	k := &knownHosts{originals: make(map[string]string)}
	var copies []string
	for i, file := range files {
		path := filepath.Join(dir, strconv.Itoa(i))
		if err := copyWithoutOversizedLines(path, file); err != nil {
			return nil, err
		}
		_, err := knownhosts.NewDB(path)
		if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
			return nil, err
		}
		if err != nil {
			continue // the file has no valid entry
		}
		k.originals[path] = file
		copies = append(copies, path)
	}
	k.HostKeyDB, err = knownhosts.NewDB(copies...)
	return k, err
}

// existing returns the files that exist. If none does, it returns the error for the first file.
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

// copyWithoutOversizedLines copies a file and blanks out the oversized lines, so that line numbers are preserved.
func copyWithoutOversizedLines(to, from string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		if isOversized(line) {
			lines[i] = ""
		}
	}
	return os.WriteFile(to, []byte(strings.Join(lines, "\n")), 0o600)
}

// isOversized reports whether a line exceeds the buffer of the library's scanner.
func isOversized(line string) bool { return len(line) >= bufio.MaxScanTokenSize }

// warnAboutInvalidLines logs the numbers of a file's invalid lines, once for each file.
func warnAboutInvalidLines(file string, o *options) error {
	_, checked := o.warned.LoadOrStore(file, true)
	if checked {
		return nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var numbers []string
	for i, line := range strings.Split(string(text), "\n") {
		if !isValidKnownHostsLine(line) {
			numbers = append(numbers, strconv.Itoa(i+1))
		}
	}
	if len(numbers) > 0 {
		o.log.Warn("ignoring invalid lines in known_hosts", "file", file, "lines", strings.Join(numbers, ","))
	}
	return nil
}

// isValidKnownHostsLine reports whether a line is empty, a comment, or an entry with a supported marker, host field
// and key. It serves only the warning, because the library does not report which lines it skips.
func isValidKnownHostsLine(line string) bool {
	if isOversized(line) {
		return false
	}
	line = strings.TrimSpace(line)
	if line == "" || strings.HasPrefix(line, "#") {
		return true
	}
	marker, patterns, _, _, _, err := ssh.ParseKnownHosts([]byte(line))
	if err != nil {
		return false
	}
	hosts := strings.Join(patterns, ",")
	switch {
	case !slices.Contains([]string{"", "cert-authority", "revoked"}, marker):
		return false
	case strings.HasPrefix(hosts, "@"): // a second marker
		return false
	case marker == "revoked": // the library revokes the key for every host
		return true
	case strings.HasPrefix(hosts, "|"):
		return isValidHashedHost(hosts)
	default:
		return !slices.ContainsFunc(patterns, isMalformedHostPattern)
	}
}

// isValidHashedHost reports whether a host field has the form |1|SALT|HASH, which HashKnownHosts writes.
func isValidHashedHost(field string) bool {
	encoded, ok := strings.CutPrefix(field, "|1|")
	if !ok {
		return false
	}
	salt, hash, ok := strings.Cut(encoded, "|")
	return ok && isBase64(salt) && isBase64(hash)
}

func isBase64(s string) bool {
	_, err := base64.StdEncoding.DecodeString(s)
	return err == nil
}

// isMalformedHostPattern reports whether a pattern negates nothing, or starts with a bracket but is not [HOST]:PORT.
func isMalformedHostPattern(pattern string) bool {
	if pattern == "!" {
		return true
	}
	pattern = strings.TrimPrefix(pattern, "!")
	if !strings.HasPrefix(pattern, "[") {
		return false
	}
	_, _, err := net.SplitHostPort(pattern)
	return err != nil
}
