package release

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"weir/provision/message/hint"
)

// Fetch downloads all items of the lock into the store and verifies them, regardless of their source. If
// everything is cached, it neither uses the network nor writes to disk. The errors *MismatchError and
// *FetchError identify the affected items.
func (s *Store) Fetch(ctx context.Context, l Lock) error {
	_, err := s.Resolve(ctx, l)
	return err
}

// Resolve fetches the lock's items and returns the lock with every archive replaced by its files, as Sums and
// Digest require. A lock without archives is returned unchanged.
func (s *Store) Resolve(ctx context.Context, l Lock) (Lock, error) {
	if err := l.Validate(); err != nil {
		return Lock{}, fmt.Errorf("release %s: %w", l, err)
	}
	if resolved, ok := s.expandCached(l); ok && len(s.missing(resolved)) == 0 {
		return resolved, nil
	}
	var resolved Lock
	err := s.exclusive(ctx, func(ctx context.Context, tmp string) (err error) {
		resolved, err = s.resolve(ctx, tmp, l)
		return err
	})
	if err != nil {
		return Lock{}, fmt.Errorf("release %s: %w", l, err)
	}
	return resolved, nil
}

// Digest returns the identity of the lock's release. It fetches nothing unless the lock has archives, whose
// content is unknown until they are unpacked.
func (s *Store) Digest(ctx context.Context, l Lock) (string, error) {
	l, err := s.withoutArchives(ctx, l)
	if err != nil {
		return "", err
	}
	return l.Digest()
}

// Size returns the total size in bytes of the release's files, as far as the lock records it. It fetches the same as
// Digest.
func (s *Store) Size(ctx context.Context, l Lock) (int64, error) {
	l, err := s.withoutArchives(ctx, l)
	return totalSize(l.Items), err
}

// withoutArchives resolves a lock only if it has archives.
func (s *Store) withoutArchives(ctx context.Context, l Lock) (Lock, error) {
	if slices.ContainsFunc(l.Items, func(i Item) bool { return i.Unpack != nil }) {
		return s.Resolve(ctx, l)
	}
	return l, nil
}

// resolve implements Resolve. The caller must hold the store's file lock.
func (s *Store) resolve(ctx context.Context, tmp string, l Lock) (Lock, error) {
	resolved, ok := s.expandCached(l)
	if ok && len(s.missing(resolved)) == 0 {
		return resolved, nil // another process fetched it first
	}
	if err := s.fetch(ctx, tmp, s.missing(l)); err != nil {
		return Lock{}, err
	}
	for _, i := range l.Items {
		if i.Unpack != nil {
			if err := s.unpack(ctx, tmp, i); err != nil {
				return Lock{}, err
			}
		}
	}
	if resolved, ok = s.expandCached(l); !ok {
		return Lock{}, fmt.Errorf("an archive's file list was deleted from %s while in use", s.Dir)
	}
	return resolved, resolved.validateResolved()
}

// validateResolved returns an error if two archives contain the same path.
func (l Lock) validateResolved() error {
	for n := range l.Items {
		if n > 0 && l.Items[n].Place == l.Items[n-1].Place {
			return fmt.Errorf("%s is present in more than one archive", l.Items[n].Place)
		}
	}
	return nil
}

// missing returns the items that have to be fetched, deduplicated by checksum. Local files are not copied into
// the store unless they are archives.
func (s *Store) missing(l Lock) []Item {
	var missing []Item
	seen := map[string]bool{}
	for _, i := range l.Items {
		if i.Text != "" || i.File != "" && i.Unpack == nil || seen[i.checksum()] {
			continue
		}
		seen[i.checksum()] = true
		if !s.has(i) {
			missing = append(missing, i)
		}
	}
	return missing
}

// fetch copies items from s.Sources and downloads the rest with the appropriate client. It tries every client
// even if an earlier one fails, so that a single run fetches as much as possible and reports all errors.
func (s *Store) fetch(ctx context.Context, tmp string, items []Item) error {
	items, err := s.fromSources(tmp, items)
	if err != nil {
		return err
	}
	var maven, web, local []Item
	for _, i := range items {
		switch {
		case i.Maven != "":
			maven = append(maven, i)
		case i.URL != "":
			web = append(web, i)
		case i.File != "":
			local = append(local, i)
		}
	}
	return errors.Join(
		s.fetchArtifacts(ctx, tmp, maven),
		s.fromWeb(ctx, tmp, web),
		s.fromFiles(tmp, local),
	)
}

// fromSources copies the items found in s.Sources into the store and returns the rest. A corrupt blob is an
// error: an offline directory is expected to be complete, and falling back to the network would hide the
// problem.
func (s *Store) fromSources(tmp string, items []Item) (missing []Item, err error) {
	var errs []error
	for _, i := range items {
		if path := s.source(i); path != "" {
			errs = append(errs, s.copyIn(tmp, i, path))
		} else {
			missing = append(missing, i)
		}
	}
	return missing, errors.Join(errs...)
}

// source returns the item's path in the first source directory that contains it, or "" if none does.
func (s *Store) source(i Item) string {
	for _, dir := range s.Sources {
		path := filepath.Join(dir, i.checksum())
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

func (s *Store) fromFiles(tmp string, items []Item) error {
	var errs []error
	for _, i := range items {
		errs = append(errs, s.copyIn(tmp, i, i.File))
	}
	return errors.Join(errs...)
}

func (s *Store) copyIn(tmp string, i Item, path string) error {
	copied := filepath.Join(tmp, i.checksum())
	if err := copyFile(copied, path); err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	return s.admit(i, copied, path)
}

// copyFile copies src to dst, which must not exist.
func copyFile(dst, src string) (err error) {
	in, err := os.Open(src)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(dst, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// Export writes the lock's downloadable items to dir, one file per checksum. The directory can then be
// transferred to an air-gapped workstation and added to Store.Sources there. Existing files in dir are kept.
func (s *Store) Export(ctx context.Context, l Lock, dir string) error {
	if err := s.Fetch(ctx, l); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("export release %s: %w", l, err)
	}
	for _, i := range l.Items {
		to := filepath.Join(dir, i.checksum())
		if _, err := os.Stat(to); err == nil || !s.has(i) {
			continue // already exported, or inline text or a local file, which need no export
		}
		// Write to a temporary name and rename, so that an interrupted export leaves no partial file.
		part := to + ".part"
		err := errors.Join(ignoreMissing(os.Remove(part)), copyFile(part, s.blob(i.checksum())))
		if err == nil {
			err = os.Rename(part, to)
		}
		if err != nil {
			return fmt.Errorf("export release %s: %s: %w", l, i, err)
		}
	}
	return nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// downloadLimit is the maximum size of a download, in bytes. It is far larger than any release but keeps an
// endless response from filling the disk.
const downloadLimit = 4 << 30

// fromWeb downloads items sequentially, because they are few and large.
func (s *Store) fromWeb(ctx context.Context, tmp string, items []Item) error {
	var errs []error
	for _, i := range items {
		s.report("fetching", i.URL, i.Size)
		if err := s.download(ctx, tmp, i, i.URL); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (s *Store) download(ctx context.Context, tmp string, i Item, url string) (err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	// Disable transparent decompression, which would change the archive's checksum.
	request.Header.Set("Accept-Encoding", "identity")
	client := s.HTTP
	if client == nil {
		client = http.DefaultClient
	}
	response, err := client.Do(request)
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); untrusted {
		return untrustedServer(i, err)
	}
	if err != nil {
		return &FetchError{Tool: "HTTP", Items: []string{i.String()}, Err: err}
	}
	defer func() { err = errors.Join(err, response.Body.Close()) }()
	if response.StatusCode != http.StatusOK {
		return &FetchError{Tool: "HTTP", Items: []string{i.String()}, Err: fmt.Errorf("server returned %s", response.Status)}
	}
	file := filepath.Join(tmp, i.checksum())
	if err := save(file, response.Body, i.Size); err != nil {
		return &FetchError{Tool: "HTTP", Items: []string{i.String()}, Err: err}
	}
	return s.admit(i, file, url)
}

// untrustedServer explains a download that failed because of an unknown CA, typically an intercepting proxy's CA.
func untrustedServer(i Item, err error) error {
	server := "the download server"
	if failed, ok := errors.AsType[*url.Error](err); ok { // its URL is the one after any redirects
		if address, err := url.Parse(failed.URL); err == nil {
			server += " " + address.Host
		}
	}
	return hint.Wrap(
		fmt.Errorf("cannot download %s: the certificate of %s is signed by a CA that is not in this host's trust store", i, server),
		"add the CA of the server or of your HTTPS proxy to the trust store; on Linux, SSL_CERT_FILE can name a CA bundle")
}

// save writes r to file. It fails if r is larger than size, or than downloadLimit if the size is unknown.
func save(file string, r io.Reader, size int64) (err error) {
	limit := int64(downloadLimit)
	if size > 0 {
		limit = size
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	n, err := io.Copy(f, io.LimitReader(r, limit+1))
	if err != nil {
		return err
	}
	if n > limit {
		return fmt.Errorf("download exceeds %d bytes", limit)
	}
	return nil
}
