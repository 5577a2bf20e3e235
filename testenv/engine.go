package testenv

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"
)

// ErrNoEngine is returned if no Docker engine answers.
var ErrNoEngine = errors.New("no Docker engine answers: start it, or install Docker (in a checkout: make setup), and see that `docker info` works for this user")

// ErrRootless is returned if the Docker engine runs in rootless mode.
var ErrRootless = errors.New("the Docker engine runs in rootless mode, in which this computer cannot reach the addresses of containers: use the engine of the system: unset DOCKER_HOST; docker context use default (in a checkout, make setup installs it if it is missing)")

// engineTimeout limits how long the engine may take to answer: it is local and
// answers in milliseconds; a loaded computer is given some more.
const engineTimeout = 10 * time.Second

// engine is a connection to the Docker engine.
type engine struct {
	tc       *testcontainers.DockerProvider
	api      client.APIClient
	cgroupV2 bool
	// rootless says that the engine runs without root, with its containers in a network namespace
	// that this computer has no route to.
	rootless bool
}

// prepareLibrary sets the settings that testcontainers reads once per process. Its
// reaper removes everything that the process made when it ends, while machines are
// to be kept, and needs an image from a registry; only the exact word "true" turns
// it off. Its log would go to stderr, where it is not wanted.
var configureTestcontainers = sync.OnceFunc(func() {
	_ = os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true")
	tclog.SetDefault(tclog.NewNoopLogger())
})

// open connects to the engine; the error is ErrNoEngine when there is none.
func open(ctx context.Context) (*engine, error) {
	configureTestcontainers()
	tc, err := testcontainers.NewDockerProvider(
		testcontainers.WithLogger(tclog.NewNoopLogger()), testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	info, err := tc.Client().Info(ctx, client.InfoOptions{})
	if err != nil {
		_ = tc.Close()
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	return &engine{
		tc: tc, api: tc.Client(), cgroupV2: info.Info.CgroupVersion == "2",
		rootless: slices.Contains(info.Info.SecurityOptions, "name=rootless"),
	}, nil
}

func (e *engine) close() { _ = e.tc.Close() }

// ForeignError means that a name is used by something that this package did not
// make, or that was made for another project or with other settings. Nothing was changed.
type ForeignError struct {
	// Kind is "container" or "network".
	Kind string
	Name string
	// Reason is the difference, and Fix is the advice.
	Reason, Fix string
	// Project is the directory of another project that it belongs to, "" if there is none or none
	// is known.
	Project string
}

// Error names the thing, the difference and the advice.
func (e *ForeignError) Error() string {
	return fmt.Sprintf("%s %s exists already and %s: %s", e.Kind, e.Name, e.Reason, e.Fix)
}
