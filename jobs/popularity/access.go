package popularity

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"

	"weir/jobs/popularity/request"
)

// Values of --http-access, which controls access to the web page from other hosts.
const (
	accessPublic = "public"
	accessToken  = "token"
)

// TokenVariable is the environment variable that supplies the access token, overriding the token file.
const TokenVariable = "WEIR_HTTP_TOKEN"

// checkHTTP validates the HTTP flags. Listening on a non-loopback address requires an explicit --http-access.
func (s *Settings) checkHTTP() error {
	if s.HTTPAccess != "" && s.HTTPAccess != accessPublic && s.HTTPAccess != accessToken {
		return fmt.Errorf("invalid --http-access %q: must be public or token", s.HTTPAccess)
	}
	if s.HTTPAddress == "" {
		return nil
	}
	host, _, err := net.SplitHostPort(s.HTTPAddress)
	if err != nil {
		return fmt.Errorf("invalid --http-address %q: expected host:port, or :port to listen on all interfaces", s.HTTPAddress)
	}
	if s.HTTPAccess == "" && !net.ParseIP(host).IsLoopback() {
		return fmt.Errorf("--http-address %s is reachable from other hosts; set --http-access to token or public", s.HTTPAddress)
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
			return "", fmt.Errorf("read access token: %w", err)
		}
		return checkTokenLength(strings.TrimSpace(string(text)), file)
	}
	if err != nil {
		return "", fmt.Errorf("create access token file: %w", err)
	}
	token := rand.Text()
	_, err = fmt.Fprintln(f, token)
	if err = errors.Join(err, f.Close()); err != nil {
		return "", fmt.Errorf("write access token file: %w", err)
	}
	return token, nil
}

func checkTokenLength(token, source string) (string, error) {
	if len(token) < request.MinTokenLength {
		return "", fmt.Errorf("access token in %s is too short (%d characters); use at least %d random characters", source, len(token), request.MinTokenLength)
	}
	return token, nil
}
