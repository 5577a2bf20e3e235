package testenv

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
)

// keyFile is an SSH key file to install on a machine.
type keyFile struct {
	path     string
	mode     int64
	uid, gid int
	data     []byte
}

// authorizedKeysFile is the path of root's authorized_keys file, relative to /.
const authorizedKeysFile = "root/.ssh/authorized_keys"

func (k keys) files() []keyFile {
	const ops = 1000 // UID and GID of the ops user created by configure.sh
	return []keyFile{
		{"etc/ssh/" + hostKeyFile, 0o600, 0, 0, k.host.private},
		{"etc/ssh/" + hostKeyFile + ".pub", 0o644, 0, 0, k.host.authorized},
		{authorizedKeysFile, 0o600, 0, 0, k.client.authorized},
		{"home/ops/.ssh/authorized_keys", 0o600, ops, ops, k.client.authorized},
	}
}

// installKeys copies the keys into a container, which need not be running. They are copied rather than mounted
// so that the machine survives the loss of the keys directory.
func (e *engine) installKeys(ctx context.Context, id string, k keys) error {
	return e.install(ctx, id, k.files())
}

func (e *engine) install(ctx context.Context, id string, files []keyFile) error {
	var content bytes.Buffer
	w := tar.NewWriter(&content)
	for _, f := range files {
		header := tar.Header{Name: f.path, Mode: f.mode, Uid: f.uid, Gid: f.gid, Size: int64(len(f.data)), ModTime: time.Now()}
		if err := w.WriteHeader(&header); err != nil {
			return err
		}
		if _, err := w.Write(f.data); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	_, err := e.api.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: &content})
	if err != nil {
		return fmt.Errorf("copy SSH keys: %w", err)
	}
	return nil
}

// hasKeys reports whether the keys are installed in a container. A user may have added other keys, so
// authorized_keys only has to contain our entry.
func (e *engine) hasKeys(ctx context.Context, id string, k keys) (bool, error) {
	for _, f := range k.files() {
		data, err := e.readFile(ctx, id, "/"+f.path)
		if errdefs.IsNotFound(err) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("check SSH keys: %w", err)
		}
		if !bytes.Contains(data, bytes.TrimSpace(f.data)) {
			return false, nil
		}
	}
	return true, nil
}

// maxKeyFile is a generous upper bound on the size of a key file, in bytes.
const maxKeyFile = 64 << 10

// readFile returns up to maxKeyFile bytes of a file in a container.
func (e *engine) readFile(ctx context.Context, id, path string) ([]byte, error) {
	res, err := e.api.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: path})
	if err != nil {
		return nil, err
	}
	defer res.Content.Close()
	r := tar.NewReader(res.Content)
	if _, err := r.Next(); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, maxKeyFile))
}
