package popularity

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
)

// Values of --http-access, which controls access to the web page from other hosts.
const (
	accessPublic = "public"
	accessToken  = "token"
)

// TokenVariable is the environment variable that supplies the access token, overriding the token file.
const TokenVariable = "WEIR_HTTP_TOKEN"

// minTokenLength is the minimum length of a token. A random token of this length cannot be guessed.
const minTokenLength = 20

// checkHTTP validates the HTTP flags. Listening on a non-loopback address requires an explicit --http-access.
func (s *Settings) checkHTTP() error {
	if s.HTTPAccess != "" && s.HTTPAccess != accessPublic && s.HTTPAccess != accessToken {
		return fmt.Errorf("--http-access %q: want public or token", s.HTTPAccess)
	}
	if s.HTTPAddress == "" {
		return nil
	}
	host, _, err := net.SplitHostPort(s.HTTPAddress)
	if err != nil {
		return fmt.Errorf("--http-address %q: want host:port, or :port for all addresses", s.HTTPAddress)
	}
	if s.HTTPAccess == "" && !net.ParseIP(host).IsLoopback() {
		return fmt.Errorf("--http-address %s is one that other machines reach: say who may look, with --http-access public or --http-access token", s.HTTPAddress)
	}
	return nil
}

// readToken returns the access token from the environment or from file. If the file does not exist, it is
// created with a random token and mode 0600.
func readToken(file string, getenv func(string) string) (string, error) {
	if token := getenv(TokenVariable); token != "" {
		return checkTokenLength(token, "$"+TokenVariable)
	}
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", fmt.Errorf("read the page's token: %w", err)
		}
		return checkTokenLength(strings.TrimSpace(string(text)), file)
	}
	if err != nil {
		return "", fmt.Errorf("make the page's token: %w", err)
	}
	token := rand.Text()
	_, err = fmt.Fprintln(f, token)
	if err = errors.Join(err, f.Close()); err != nil {
		return "", fmt.Errorf("make the page's token: %w", err)
	}
	return token, nil
}

func checkTokenLength(token, source string) (string, error) {
	if len(token) < minTokenLength {
		return "", fmt.Errorf("the page's token in %s has %d characters: want at least %d random ones", source, len(token), minTokenLength)
	}
	return token, nil
}
