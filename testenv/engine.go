package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"

	"weir/provision/remote/timeout"
)

// ErrNoEngine is returned if the Docker engine is unreachable.
var ErrNoEngine = errors.New("cannot connect to the Docker daemon (start or install Docker, and check that `docker info` works for this user; in a source checkout, `make setup` installs it)")

// engineTimeout bounds a request to the engine. The engine normally responds in milliseconds; the
// rest is headroom for a loaded host.
const engineTimeout = 10 * time.Second

// engine is a connection to the Docker engine.
type engine struct {
	tc   *testcontainers.DockerProvider
	api  client.APIClient
	info system.Info
}

// socketVariable names the socket that testcontainers mounts into containers. It does not select the engine.
const socketVariable = "TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE"

// configureTestcontainers applies the settings that testcontainers reads once per process. It disables the
// reaper, which needs an image from a registry and would remove machines that must outlive the process; only
// the exact value "true" turns it off. It also silences the library's logging to stderr.
//
// Only the reaper needs the path of the engine's socket, but the library always determines it, with two
// `docker info` requests. Setting a default avoids that delay in every ops command for a container stack.
var configureTestcontainers = sync.OnceValue(func() error {
	_ = os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true")
	if _, set := os.LookupEnv(socketVariable); !set {
		_ = os.Setenv(socketVariable, "/var/run/docker.sock")
	}
	tclog.SetDefault(tclog.NewNoopLogger())
	variables, err := contextVariables(os.Getenv)
	for name, value := range variables {
		_ = os.Setenv(name, value)
	}
	if host := os.Getenv(client.EnvOverrideHost); strings.HasPrefix(host, "ssh:") {
		return fmt.Errorf("unsupported engine address %s: expected unix:// or tcp://", host)
	}
	return err
})

// open connects to the Docker engine. It returns ErrNoEngine if the engine is unreachable.
func open(ctx context.Context) (*engine, error) {
	if err := configureTestcontainers(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	if err := checkTLSFiles(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	tc, err := testcontainers.NewDockerProvider(
		testcontainers.WithLogger(tclog.NewNoopLogger()), testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	ctx, cancel := timeout.Limit(ctx, engineTimeout)
	defer cancel()
	info, err := tc.Client().Info(ctx, client.InfoOptions{})
	if err = cmp.Or(err, checkSelected(tc.Client().DaemonHost())); err != nil {
		_ = tc.Close()
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	return &engine{tc: tc, api: tc.Client(), info: info.Info}, nil
}

// checkTLSFiles reports unusable files in DOCKER_CERT_PATH, which testcontainers would report as a missing engine.
func checkTLSFiles() error {
	c, err := client.New(client.WithTLSClientConfigFromEnv())
	if err != nil {
		return err
	}
	return c.Close()
}

// checkSelected returns an error if testcontainers has fallen back to another engine than the selected one.
func checkSelected(daemon string) error {
	selected := os.Getenv(client.EnvOverrideHost)
	if selected == "" || daemon == selected || daemon == testcontainers.ReadConfig().Config.TestcontainersHost {
		return nil
	}
	return fmt.Errorf("the engine at %s does not respond", selected)
}

func (e *engine) close() { _ = e.tc.Close() }

// ForeignError is returned when a container or network name is already in use by something that this package
// did not create, or that was created for another project or with different settings. Nothing has been changed.
type ForeignError struct {
	// Kind is "container" or "network".
	Kind string
	Name string
	// Reason describes the conflict, and Fix suggests how to resolve it.
	Reason, Fix string
	// Project is the directory of the project that owns the container or network, or "" if there is no such
	// project or it is unknown.
	Project string
}

// Error returns a message with the container or network, the conflict and the suggested fix.
func (e *ForeignError) Error() string {
	return fmt.Sprintf("%s %s already exists and %s; %s", e.Kind, e.Name, e.Reason, e.Fix)
}
