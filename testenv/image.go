package testenv

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"strings"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

//go:embed image
var recipe embed.FS

// recipeFiles lists the image's source files in the order in which they are hashed. It must match `cat
// Dockerfile configure.sh packages | sha256sum` in setup.sh.
var recipeFiles = [...]string{"Dockerfile", "configure.sh", "packages"}

const (
	imageRepository = "weir-machine"

	// imageTimeout bounds an image build. A build was measured at 40s, mostly spent downloading and unpacking
	// 150 MB; 15 minutes allows for a slow network and disk.
	imageTimeout = 15 * time.Minute
)

// EnsureImage returns the reference of the machine image, building it first if the engine does not have it. The
// image is built from the Debian base image if a registry is reachable, and otherwise from Debian packages with
// mmdebstrap. The tag is a digest of the image's source files, so changing them produces a new image. If
// progress is not nil, it is called with status messages during the build.
func EnsureImage(ctx context.Context, progress func(string)) (ref string, err error) {
	e, err := open(ctx)
	if err != nil {
		return "", err
	}
	defer e.close()
	return e.ensureImage(ctx, debian, progress)
}

func (e *engine) ensureImage(ctx context.Context, d distribution, progress func(string)) (string, error) {
	ref := d.imageRef()
	if ok, err := e.hasImage(ctx, ref); ok || err != nil {
		return ref, err
	}
	release, err := lock(ctx, "image")
	if err != nil {
		return "", err
	}
	defer release()
	if ok, err := e.hasImage(ctx, ref); ok || err != nil {
		return ref, err // another process built it while we waited for the lock
	}
	ctx, cancel := timeout.LimitTo(ctx, imageTimeout, "the image build did not finish within")
	defer cancel()
	d.base = path.Join(hubPrefix(), d.base)
	build, how := e.imageFromRegistry, d.base
	if err := e.ensureBase(ctx, d.base, progress); err != nil {
		if _, missing := exec.LookPath("mmdebstrap"); missing != nil {
			return "", hint.Wrap(err, "run docker login, name a mirror in TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX, or install the Debian package mmdebstrap, which needs no registry")
		}
		report(progress, "%v", err)
		build, how = e.imageFromPackages, d.name+" packages"
	}
	report(progress, "building machine image %s from %s; this takes a minute or two and is only done once", ref, how)
	start := time.Now()
	if err := build(ctx, d, ref); err != nil {
		return "", fmt.Errorf("build image %s from %s: %w", ref, how, errors.Join(err, context.Cause(ctx)))
	}
	report(progress, "built %s in %s", ref, time.Since(start).Round(time.Second))
	return ref, nil
}

func report(progress func(string), format string, args ...any) {
	if progress != nil {
		progress(fmt.Sprintf(format, args...))
	}
}

func (d distribution) imageRef() string {
	digest := sha256.New()
	for _, name := range recipeFiles {
		digest.Write(d.recipeFile(name))
	}
	return imageRepository + d.suffix + ":" + hex.EncodeToString(digest.Sum(nil))[:12]
}

func recipeFile(name string) []byte {
	data, err := recipe.ReadFile("image/" + name)
	if err != nil {
		panic(err) // unreachable: the files are embedded at build time
	}
	return data
}

func (e *engine) hasImage(ctx context.Context, ref string) (bool, error) {
	_, err := e.api.ImageInspect(ctx, ref)
	if errdefs.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}

// imageFromRegistry builds the image from the embedded Dockerfile.
func (e *engine) imageFromRegistry(ctx context.Context, d distribution, ref string) error {
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	for _, name := range recipeFiles {
		data := d.recipeFile(name)
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(data))}); err != nil {
			return err
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	args := map[string]*string{"BASE": &d.base}
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy"} { // apt reads only the lowercase variables
		if proxy := cmp.Or(os.Getenv(name), os.Getenv(strings.ToUpper(name))); proxy != "" {
			args[name] = &proxy
		}
	}
	res, err := e.api.ImageBuild(ctx, &files, client.ImageBuildOptions{Tags: []string{ref}, Remove: true, ForceRemove: true, BuildArgs: args})
	if err != nil {
		return err
	}
	defer res.Body.Close()
	return readMessages(res.Body)
}

// imageFromPackages builds the image by piping mmdebstrap's output directly into the engine.
func (e *engine) imageFromPackages(ctx context.Context, d distribution, ref string) error {
	cmd := mmdebstrap(ctx, d)
	var stderr tail
	cmd.Stderr = &stderr
	tree, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	importErr := e.importImage(ctx, tree, ref)
	if importErr != nil {
		_ = cmd.Cancel() // otherwise mmdebstrap blocks forever writing to the pipe
	}
	if err := cmd.Wait(); err != nil && (importErr == nil || len(stderr.data) > 0) {
		// The engine imports a truncated filesystem without error, so remove the result.
		_, _ = e.api.ImageRemove(context.WithoutCancel(ctx), ref, client.ImageRemoveOptions{Force: true})
		return errors.Join(importErr, fmt.Errorf("mmdebstrap: %w\n%s", err, stderr.data))
	}
	return importErr
}

func (e *engine) importImage(ctx context.Context, tree io.Reader, ref string) error {
	res, err := e.api.ImageImport(ctx, client.ImageImportSource{Source: tree, SourceName: "-"}, ref,
		client.ImageImportOptions{Changes: imageSettings()})
	if err != nil {
		return fmt.Errorf("docker import: %w", err)
	}
	defer res.Close()
	return readMessages(res)
}

// mmdebstrap returns a command that writes the image's root filesystem to stdout.
func mmdebstrap(ctx context.Context, d distribution) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "mmdebstrap", d.arguments()...)
	cmd.Env = append(os.Environ(), "WEIR_CONFIGURE="+string(d.recipeFile("configure.sh")), "LC_ALL=C.UTF-8")
	// On error, mmdebstrap sends SIGHUP to its process group. Run it in a separate group so that it does not
	// kill this process.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second // time to clean up its temporary directory
	return cmd
}

// imageSettings returns the Dockerfile's ENV and CMD instructions in the form that `docker import` accepts.
// Import supports only some instructions, so the rest are set per container.
func imageSettings() []string {
	var settings []string
	for line := range strings.Lines(string(recipeFile("Dockerfile"))) {
		if strings.HasPrefix(line, "ENV ") || strings.HasPrefix(line, "CMD ") {
			settings = append(settings, strings.TrimSpace(line))
		}
	}
	return settings
}

// readMessages consumes the engine's progress stream. If the stream contains an error, it returns that error
// along with the last lines of output before it.
func readMessages(r io.Reader) error {
	var output tail
	messages := json.NewDecoder(r)
	for {
		var m struct{ Stream, Error string }
		switch err := messages.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("read the Docker daemon's response: %w", err)
		case m.Error != "":
			return fmt.Errorf("%s\n%s", m.Error, output.data)
		}
		_, _ = io.WriteString(&output, m.Stream)
	}
}

// tail is a writer that keeps the last few kilobytes.
type tail struct{ data []byte }

// tailSize is the maximum number of bytes of program output to include in an error.
const tailSize = 4 << 10

// Write implements io.Writer. It never returns an error.
func (t *tail) Write(p []byte) (int, error) {
	t.data = append(t.data, p...)
	if over := len(t.data) - tailSize; over > 0 {
		t.data = t.data[over:]
	}
	return len(p), nil
}
