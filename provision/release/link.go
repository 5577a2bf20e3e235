package release

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Link returns a directory in the store that contains the lock's release tree, for use by local programs. The
// files are symlinks into the store and must not be modified.
func (s *Store) Link(ctx context.Context, l Lock) (dir string, err error) {
	l, err = s.Resolve(ctx, l)
	if err != nil {
		return "", err
	}
	digest, err := l.Digest()
	if err != nil {
		return "", err
	}
	dir = filepath.Join(s.Dir, "linked", l.Name+"-"+l.Version+"-"+digest[:12])
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return dir, err
	}
	return dir, s.exclusive(ctx, func(_ context.Context, tmp string) error {
		staging := filepath.Join(tmp, "linked")
		for _, i := range l.Items {
			if err := s.link(i, filepath.Join(staging, i.Place)); err != nil {
				return err
			}
		}
		if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
			return err
		}
		if err := os.Rename(staging, dir); !errors.Is(err, fs.ErrExist) { // ErrExist means that another process created it first
			return err
		}
		return nil
	})
}

func (s *Store) link(i Item, place string) error {
	if err := os.MkdirAll(filepath.Dir(place), 0o755); err != nil {
		return err
	}
	switch {
	case i.Text != "":
		return os.WriteFile(place, []byte(i.Text), 0o644)
	case i.File != "" && i.Unpack == nil:
		return os.Symlink(i.File, place)
	}
	return os.Symlink(s.blob(i.checksum()), place)
}
