package vm

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

//go:embed image.sh
var imageScript string

// imageTimeout bounds a build, which takes about three minutes.
const imageTimeout = 20 * time.Minute

// ensureImage returns the directory of the guest's image in the user's cache, and builds it if necessary. Its name is
// a digest of the script, so a change to the script builds a new image.
func ensureImage(ctx context.Context) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "weir", "vm", fmt.Sprintf("%.6x", sha256.Sum256([]byte(imageScript))))
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	staged, err := os.MkdirTemp(filepath.Dir(dir), ".new-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(staged)
	ctx, cancel := context.WithTimeout(ctx, imageTimeout)
	defer cancel()
	if err := runAsRoot(ctx, "sh", "-c", imageScript, "image.sh", staged); err != nil {
		return "", fmt.Errorf("build the image: %w", err)
	}
	return dir, os.Rename(staged, dir)
}

// runAsRoot is like run, but uses sudo unless this process is root.
func runAsRoot(ctx context.Context, command ...string) error {
	if os.Geteuid() != 0 {
		command = append([]string{"sudo", "--non-interactive"}, command...)
	}
	return run(ctx, command...)
}

// run runs a command, and includes the end of its output in the error.
func run(ctx context.Context, command ...string) error {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a failing mmdebstrap signals its process group
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second // time to unmount and remove the file tree
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", command[0], err, lastLines(output))
	}
	return nil
}

func lastLines(output []byte) string {
	lines := strings.Split(strings.TrimSpace(string(output)), "\n")
	return strings.Join(lines[max(0, len(lines)-40):], "\n")
}
