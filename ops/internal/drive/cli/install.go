package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/pulumi/pulumi/sdk/v3"
	"github.com/pulumi/pulumi/sdk/v3/go/auto"
)

// installTimeout limits the download, which is about 100 MB.
const installTimeout = 10 * time.Minute

// installDir returns the per-user, per-version directory that the CLI is installed in.
func installDir() (string, error) {
	cache, err := os.UserCacheDir()
	return filepath.Join(cache, "weir", "pulumi-"+sdk.Version.String()), err
}

// install downloads the CLI from Pulumi's website using the SDK's installer, and returns its path.
func install(ctx context.Context, dir string, notify func(string)) (string, error) {
	path := filepath.Join(dir, "bin", "pulumi")
	notify(fmt.Sprintf("this stack requires the Pulumi CLI, which is not on PATH; installing version %s in %s", sdk.Version, dir))
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	_, err := auto.InstallPulumiCommand(ctx, &auto.PulumiCommandOptions{Version: sdk.Version, Root: dir})
	if err != nil && build(ctx, path, notify) != nil {
		return "", fmt.Errorf("the Pulumi CLI is not on PATH and could not be installed: %w; install it manually (https://www.pulumi.com/docs/install) and try again", err)
	}
	return path, nil
}

// build compiles the CLI from its Go module, for hosts that cannot reach Pulumi's website.
func build(ctx context.Context, path string, notify func(string)) error {
	if _, err := exec.LookPath("go"); err != nil {
		return err
	}
	notify("cannot download the Pulumi CLI; building it from source, which takes several minutes")
	dir, err := os.MkdirTemp("", "pulumi-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) // best effort; the directory is only a few kilobytes
	const program = "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi"
	version := "v" + sdk.Version.String()
	for _, args := range [][]string{
		{"mod", "init", "cli"}, {"get", program + "@" + version},
		{"build", "-trimpath", "-o", path, "-ldflags", "-s -w -X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=" + version, program},
	} {
		c := exec.CommandContext(ctx, "go", args...)
		c.Dir, c.Env = dir, append(os.Environ(), "GOWORK=off")
		if out, err := c.CombinedOutput(); err != nil {
			return fmt.Errorf("go %s: %w\n%s", args[0], err, out)
		}
	}
	return nil
}
