package popularity

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
)

// withPassword adds the systemd credential "secret" to a database URL, if the directory of credentials has it.
func withPassword(location, credentials string) (string, error) {
	if credentials == "" {
		return location, nil
	}
	password, err := os.ReadFile(filepath.Join(credentials, "secret"))
	if errors.Is(err, os.ErrNotExist) {
		return location, nil
	}
	if err != nil {
		return "", fmt.Errorf("read the database password: %w", err)
	}
	u, err := url.Parse(location)
	if err != nil {
		return "", errors.New("invalid --store: expected postgres://user@host/database")
	}
	u.User = url.UserPassword(u.User.Username(), string(password))
	return u.String(), nil
}
