package secretref

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MaxBytes is the maximum size of a secret. It is larger than any private key.
const MaxBytes = 64 << 10

var errTooLong = fmt.Errorf("the secret must not be longer than %d bytes", MaxBytes)

// Text returns a secret without the artifacts of editors and shells: a byte order mark, UTF-16 encoding, CRLF line ends
// and trailing newlines. Spaces are kept, because a password can begin or end with one.
func Text(raw []byte) (string, error) {
	if len(raw) > MaxBytes {
		return "", errTooLong
	}
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), raw)
	if err != nil || !utf8.Valid(decoded) || bytes.IndexByte(decoded, 0) >= 0 {
		return "", errors.New("the secret must be text in UTF-8, or in UTF-16 with a byte order mark")
	}
	text := strings.TrimRight(strings.ReplaceAll(string(decoded), "\r\n", "\n"), "\r\n")
	if strings.TrimSpace(text) == "" {
		return "", errors.New("the secret must not be empty")
	}
	return text, nil
}

// isPassword reports whether a secret must be a single line. Password managers print notes on the following lines, and
// sudo would pass those to the script.
func isPassword(key string) bool {
	return strings.HasPrefix(key, "password.") || strings.HasSuffix(key, "Password") && !strings.Contains(key, ".") || key == "sshPassphrase"
}
