package testenv

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/google/renameio/v2"
	"github.com/moby/moby/client"

	"weir/provision/remote/timeout"
)

const (
	// sharedTimeout bounds copying or building one shared file of about 70 MB.
	sharedTimeout = 3 * time.Minute
	// maxSharedBytes limits a file that is copied from the machines.
	maxSharedBytes = 1 << 30
)

// CopyIn makes a file in LeaseSpec.Shared available in [SharedDir], if it exists. It does nothing if that directory is mounted.
func (l *Lease) CopyIn(ctx context.Context, name string) error {
	if l.mounted || l.spec.Shared == "" {
		return nil
	}
	file, err := os.Open(filepath.Join(l.spec.Shared, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	ctx, cancel := timeout.Limit(ctx, sharedTimeout)
	defer cancel()
	content, w := io.Pipe()
	defer content.Close()
	go func() { w.CloseWithError(writeTar(tar.NewWriter(w), file)) }()
	if _, err := l.engine.api.CopyToContainer(ctx, l.id, client.CopyToContainerOptions{DestinationPath: SharedDir, Content: content}); err != nil {
		return fmt.Errorf("copy %s to the engine: %w", name, err)
	}
	return nil
}

func writeTar(w *tar.Writer, file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if err := w.WriteHeader(&tar.Header{Name: info.Name(), Mode: 0o644, Size: info.Size(), ModTime: info.ModTime().Truncate(time.Second)}); err != nil {
		return err
	}
	_, err = io.Copy(w, file)
	return errors.Join(err, w.Close())
}

// CopyOut saves a file that a machine writes to [SharedDir] in LeaseSpec.Shared. The writer must lock that directory with
// flock. If it is locked, CopyOut calls waiting, and waits for the lock.
func (l *Lease) CopyOut(ctx context.Context, name string, waiting func()) error {
	if l.spec.Shared == "" {
		return nil
	}
	if l.awaitWriter(ctx, 0) != nil {
		waiting()
		if err := l.awaitWriter(ctx, timeout.Scaled(ctx, sharedTimeout)); err != nil {
			return fmt.Errorf("wait for %s: %w", name, err)
		}
	}
	if l.mounted {
		return nil
	}
	return l.download(ctx, name)
}

func (l *Lease) awaitWriter(ctx context.Context, limit time.Duration) error {
	ctx, cancel := timeout.Limit(ctx, limit+engineTimeout)
	defer cancel()
	stream, err := l.run(ctx, "flock", "--shared", "--timeout", fmt.Sprint(limit.Seconds()), SharedDir, "echo")
	if err != nil {
		return err
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, stream.Close)()
	if _, err := stream.Reader.ReadByte(); err != nil {
		return fmt.Errorf("%s is still locked after %s", SharedDir, limit)
	}
	return nil
}

// download skips a file that has not changed since CopyIn.
func (l *Lease) download(ctx context.Context, name string) error {
	ctx, cancel := timeout.Limit(ctx, sharedTimeout)
	defer cancel()
	target := filepath.Join(l.spec.Shared, name)
	found, err := l.engine.api.CopyFromContainer(ctx, l.id, client.CopyFromContainerOptions{SourcePath: path.Join(SharedDir, name)})
	if err != nil {
		return err
	}
	defer found.Content.Close()
	content := tar.NewReader(io.LimitReader(found.Content, maxSharedBytes))
	header, err := content.Next()
	if err != nil {
		return err
	}
	if local, err := os.Stat(target); err == nil && local.Size() == header.Size && local.ModTime().Unix() == header.ModTime.Unix() {
		return nil
	}
	file, err := renameio.NewPendingFile(target, renameio.WithStaticPermissions(0o644))
	if err != nil {
		return err
	}
	defer file.Cleanup()
	if _, err := io.Copy(file, content); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}
