package testenv

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"
)

// contextVariables returns the variables that select the engine of the current Docker context, which testcontainers ignores.
// It reads the Docker CLI's files, because a CI job may not have that program. As in the CLI, DOCKER_HOST takes precedence.
func contextVariables(getenv func(string) string) (map[string]string, error) {
	dir := cmp.Or(getenv("DOCKER_CONFIG"), filepath.Join(getenv("HOME"), ".docker"))
	var config struct{ CurrentContext string }
	_ = readJSON(filepath.Join(dir, "config.json"), &config) // the CLI also continues without it
	name := cmp.Or(getenv("DOCKER_CONTEXT"), config.CurrentContext, "default")
	if name == "default" || getenv(client.EnvOverrideHost) != "" {
		return defaultTLSFiles(getenv, dir), nil
	}
	var meta struct {
		Endpoints map[string]struct {
			Host          string
			SkipTLSVerify bool
		}
	}
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	if err := readJSON(filepath.Join(dir, "contexts", "meta", id, "meta.json"), &meta); err != nil {
		return nil, fmt.Errorf("read Docker context %q: %w", name, err)
	}
	endpoint, certificates := meta.Endpoints["docker"], filepath.Join(dir, "contexts", "tls", id, "docker")
	variables := map[string]string{client.EnvOverrideHost: endpoint.Host}
	if _, err := os.Stat(certificates); err == nil {
		variables[client.EnvOverrideCertPath] = certificates
		if !endpoint.SkipTLSVerify {
			variables[client.EnvTLSVerify] = "1"
		}
	}
	return variables, nil
}

// defaultTLSFiles selects the files in Docker's configuration directory. The CLI defaults to them, but the client library does not.
func defaultTLSFiles(getenv func(string) string, dir string) map[string]string {
	if getenv(client.EnvTLSVerify) == "" || getenv(client.EnvOverrideCertPath) != "" || !strings.HasPrefix(getenv(client.EnvOverrideHost), "tcp:") {
		return nil
	}
	return map[string]string{client.EnvOverrideCertPath: dir}
}

func readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}
