package testenv

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"weir/provision/remote/timeout"
)

// registryTimeout bounds the check that a registry has the base image. With a registry any slower than
// this, building from Debian packages is faster.
const registryTimeout = 10 * time.Second

// hubPrefix returns the mirror of Docker Hub from TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX or ~/.testcontainers.properties, or "".
func hubPrefix() string { return testcontainers.ReadConfig().Config.HubImageNamePrefix }

// localImage returns a name for a local image to which testcontainers does not add the hub prefix.
func localImage(ref string) string {
	if hubPrefix() == "" {
		return ref
	}
	return "index.docker.io/library/" + ref // the engine treats both names as the same
}

var errRateLimit = errors.New("the registry's rate limit is exceeded")

// rateLimited matches a registry's response, which the engine passes on only as text.
var rateLimited = regexp.MustCompile(`(?i)too ?many ?requests|HTTP 429`)

// ensureBase pulls a base image unless the engine has it.
func (e *engine) ensureBase(ctx context.Context, base string, progress func(string)) error {
	if ok, err := e.hasImage(ctx, base); ok || err != nil {
		return err
	}
	report(progress, "pulling %s", base)
	credentials, err := credentialsFor(base)
	if err != nil {
		report(progress, "cannot read the registry's credentials, so the pull is anonymous: %v", err)
	}
	err = e.pull(ctx, base, credentials)
	if err == nil {
		return nil
	}
	if rateLimited.MatchString(err.Error()) {
		err = errRateLimit
	}
	return fmt.Errorf("cannot pull %s: %w", base, err)
}

func (e *engine) pull(ctx context.Context, image string, credentials registry.AuthConfig) error {
	auth, err := authconfig.Encode(credentials)
	if err != nil {
		return err
	}
	probe, cancel := timeout.Limit(ctx, registryTimeout)
	defer cancel()
	if _, err := e.api.DistributionInspect(probe, image, client.DistributionInspectOptions{EncodedRegistryAuth: auth}); err != nil {
		return err
	}
	messages, err := e.api.ImagePull(ctx, image, client.ImagePullOptions{RegistryAuth: auth})
	if err != nil {
		return err
	}
	defer messages.Close()
	return readMessages(messages)
}
