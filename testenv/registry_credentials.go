package testenv

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/cpuguy83/dockercfg"
	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/registry"
)

// credentialsFor returns the credentials from docker login for an image's registry, or none. testcontainers would run the
// credential helpers of all registries, and fail if one of them does.
func credentialsFor(image string) (registry.AuthConfig, error) {
	name, nameErr := reference.ParseNormalizedNamed(image)
	config, err := dockerConfig()
	if err = errors.Join(nameErr, err); err != nil {
		return registry.AuthConfig{}, err
	}
	server := serverKey(config, dockercfg.ResolveRegistryHost(reference.Domain(name)))
	user, secret, err := config.GetRegistryCredentials(server)
	if user == "" {
		return registry.AuthConfig{ServerAddress: server, IdentityToken: secret}, err
	}
	return registry.AuthConfig{ServerAddress: server, Username: user, Password: secret}, err
}

// dockerConfig prefers DOCKER_AUTH_CONFIG, as testcontainers does.
func dockerConfig() (config dockercfg.Config, err error) {
	if text := os.Getenv("DOCKER_AUTH_CONFIG"); text != "" {
		err = json.Unmarshal([]byte(text), &config)
	} else if config, err = dockercfg.LoadDefaultConfig(); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return config, err
}

// serverKey returns a registry's key in the configuration, which can be a URL.
func serverKey(config dockercfg.Config, host string) string {
	if _, found := config.AuthConfigs[host]; found || config.CredentialHelpers[host] != "" {
		return host
	}
	for _, key := range slices.Sorted(maps.Keys(config.AuthConfigs)) {
		if _, rest, _ := strings.Cut(key, "://"); strings.HasPrefix(rest+"/", host+"/") {
			return key
		}
	}
	return host
}
