// Package installer installs the pinned version of the Pulumi CLI, for ops and for testenv/setup.sh. It downloads the
// release, or builds the CLI if that is unavailable. It imports only the standard library, so that it compiles in seconds.
//
// To change the version, copy pulumi.mod and pulumi.sum to an empty directory as go.mod and go.sum, run go get and go mod tidy
// there, and copy them back. Go cannot embed them under those names.
package installer

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

// The CLI has its own module, which keeps its many dependencies out of weir's go.mod.
var (
	//go:embed pulumi.mod
	goMod []byte
	//go:embed pulumi.sum
	goSum []byte
)

// Version returns the pinned version, such as 3.256.0.
func Version() string {
	return string(regexp.MustCompile(`github.com/pulumi/pulumi/pkg/v3 v(\S+)`).FindSubmatch(goMod)[1])
}

const (
	// downloadVariable disables the download if it is "off".
	downloadVariable = "WEIR_PULUMI_DOWNLOAD"
	releasesURL      = "https://github.com/pulumi/pulumi/releases/download"
	cliName          = "pulumi"
)

// Install puts the CLI into dir, together with Pulumi's language hosts if it was downloaded. An archive with the wrong
// checksum is an error, and installs nothing. A test binary never downloads the release.
func Install(ctx context.Context, dir string, notify func(string)) error {
	i := installer{checksumsTimeout: checksumsTimeout, notify: notify}
	if os.Getenv(downloadVariable) != "off" && !testing.Testing() {
		i.releases = releasesURL
	}
	return i.install(ctx, dir)
}

type installer struct {
	// releases is the base URL of the releases, or "" to skip the download.
	releases         string
	checksumsTimeout time.Duration
	notify           func(string)
}

func (i installer) install(ctx context.Context, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp(dir, ".pulumi-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work) // best effort; a later installation uses another directory
	programs := filepath.Join(work, "bin")
	err = i.download(ctx, work, programs)
	if errors.Is(err, errUnavailable) && ctx.Err() == nil {
		i.notify(err.Error() + "; building it from source, which takes several minutes")
		err = build(ctx, work)
	}
	if err != nil {
		return err
	}
	return move(programs, dir)
}

// build compiles the CLI into the directory bin of work.
func build(ctx context.Context, work string) error {
	if err := errors.Join(os.WriteFile(filepath.Join(work, "go.mod"), goMod, 0o644), os.WriteFile(filepath.Join(work, "go.sum"), goSum, 0o644)); err != nil {
		return err
	}
	// The binary can only report a version that is set at link time. The tag omits 135 packages that only Google Cloud
	// Storage's gRPC API needs, which Pulumi does not use.
	cmd := exec.CommandContext(ctx, "go", "build", "-o", "bin/"+cliName, "-mod=readonly", "-buildvcs=false", "-trimpath", "-tags", "disable_grpc_modules",
		"-ldflags", "-s -w -X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=v"+Version(), "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi")
	cmd.Dir = work
	cmd.Env = append(cmd.Environ(), "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the Pulumi CLI: %w\n%s", err, out)
	}
	return nil
}

// move moves the CLI last, because its presence marks a complete installation.
func move(from, to string) error {
	files, err := os.ReadDir(from)
	for _, f := range files {
		if err == nil && f.Name() != cliName {
			err = os.Rename(filepath.Join(from, f.Name()), filepath.Join(to, f.Name()))
		}
	}
	if err != nil {
		return err
	}
	return os.Rename(filepath.Join(from, cliName), filepath.Join(to, cliName))
}
