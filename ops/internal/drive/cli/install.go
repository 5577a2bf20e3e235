package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"weir/ops/internal/drive/cli/installer"
)

// installDir returns the per-user, per-version directory that the CLI is installed in.
func installDir() (string, error) {
	cache, err := os.UserCacheDir()
	return filepath.Join(cache, "weir", "pulumi-"+installer.Version()), err
}

// install installs the CLI under dir, and returns its path.
func install(ctx context.Context, dir string, notify func(string)) (string, error) {
	notify(fmt.Sprintf("this stack requires the Pulumi CLI, which is not on PATH; installing version %s in %s", installer.Version(), dir))
	if err := installer.Install(ctx, filepath.Join(dir, "bin"), notify); err != nil {
		return "", fmt.Errorf("the Pulumi CLI is not on PATH and could not be installed: %w; install it manually (https://www.pulumi.com/docs/install) and try again", err)
	}
	return filepath.Join(dir, "bin", "pulumi"), nil
}
