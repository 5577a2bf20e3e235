package installer

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

const (
	// checksumsTimeout is how long a network that drops packets delays the build. The file has about 1 KB.
	checksumsTimeout  = 8 * time.Second
	maxChecksumsBytes = 1 << 20
	// The archive has about 100 MB.
	archiveTimeout   = 10 * time.Minute
	maxArchiveBytes  = 1 << 30
	maxUnpackedBytes = 4 << 30
)

// errUnavailable marks the failures after which the CLI is built instead.
var errUnavailable = errors.New("cannot download the Pulumi CLI")

// archiveName follows .goreleaser.yml in Pulumi's repository, as do the archive's layout and the name of the checksums.
func archiveName() string {
	return fmt.Sprintf("pulumi-v%s-%s-%s.tar.gz", Version(), runtime.GOOS, strings.Replace(runtime.GOARCH, "amd64", "x64", 1))
}

// download saves the archive in work, verifies it, and unpacks it into programs.
func (i installer) download(ctx context.Context, work, programs string) error {
	if i.releases == "" {
		return fmt.Errorf("%w: %s is off", errUnavailable, downloadVariable)
	}
	want, err := i.checksum(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnavailable, err)
	}
	archive, err := os.Create(filepath.Join(work, archiveName()))
	if err != nil {
		return err
	}
	defer archive.Close()
	i.notify("downloading " + archiveName())
	digest := sha256.New()
	if err := i.get(ctx, archiveName(), archiveTimeout, maxArchiveBytes, io.MultiWriter(archive, digest)); err != nil {
		return fmt.Errorf("%w: %w", errUnavailable, err)
	}
	if got := fmt.Sprintf("%x", digest.Sum(nil)); got != want {
		return fmt.Errorf("%s has the SHA-256 checksum %s, but the release lists %.64q; to build the CLI from source instead, set %s=off", archiveName(), got, want, downloadVariable)
	}
	if err := unpack(io.NewSectionReader(archive, 0, maxArchiveBytes), programs); err != nil {
		return fmt.Errorf("unpack %s: %w", archiveName(), err)
	}
	return nil
}

// checksum returns the SHA-256 checksum that the release lists for this host's archive.
func (i installer) checksum(ctx context.Context) (string, error) {
	var list strings.Builder
	if err := i.get(ctx, "pulumi-"+Version()+"-checksums.txt", i.checksumsTimeout, maxChecksumsBytes, &list); err != nil {
		return "", err
	}
	for line := range strings.Lines(list.String()) {
		if fields := strings.Fields(line); len(fields) == 2 && fields[1] == archiveName() {
			return fields[0], nil
		}
	}
	return "", fmt.Errorf("the release has no checksum for %s", archiveName())
}

// get copies at most limit bytes of one of the release's files.
func (i installer) get(ctx context.Context, name string, timeout time.Duration, limit int64, to io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, i.releases+"/v"+Version()+"/"+name, nil)
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: HTTP status %d", req.URL, res.StatusCode)
	}
	_, err = io.Copy(to, io.LimitReader(res.Body, limit))
	return err
}

// unpack creates dir with the regular files that match pulumi/pulumi*, so the archive cannot replace any other program.
func unpack(archive io.Reader, dir string) error {
	plain, err := gzip.NewReader(archive)
	if err = errors.Join(err, os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	for files := tar.NewReader(io.LimitReader(plain, maxUnpackedBytes)); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			_, err = os.Stat(filepath.Join(dir, cliName))
			return err
		} else if err != nil {
			return err
		}
		if ok, _ := path.Match("pulumi/pulumi*", path.Clean(h.Name)); ok && h.Typeflag == tar.TypeReg { // the pattern is valid
			if err := writeProgram(filepath.Join(dir, path.Base(h.Name)), files); err != nil {
				return err
			}
		}
	}
}

func writeProgram(name string, content io.Reader) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}
