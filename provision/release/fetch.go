package release

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
)

// Fetch brings everything the lock names into the store and verifies it,
// whatever fetched it. Where all is there it touches neither network nor disk.
// Errors name what is missing: *MismatchError, *MissingToolError, *FetchError.
func (s *Store) Fetch(ctx context.Context, l Lock) error {
	_, err := s.Resolve(ctx, l)
	return err
}

// Resolve fetches the lock and returns it with every archive replaced by its
// files, so that Sums and Digest know them. A lock without archives comes back
// as it is.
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

// Digest is the identity of the lock's release. It follows from the lock alone,
// and nothing is fetched for it, unless there are archives, which do not say
// beforehand what is in them.
func (s *Store) Digest(ctx context.Context, l Lock) (string, error) {
	if slices.ContainsFunc(l.Items, func(i Item) bool { return i.Unpack != nil }) {
		var err error
		if l, err = s.Resolve(ctx, l); err != nil {
			return "", err
		}
	}
	return l.Digest()
}

// resolve is Resolve for a caller that has the store's lock.
func (s *Store) resolve(ctx context.Context, tmp string, l Lock) (Lock, error) {
	resolved, ok := s.expandCached(l)
	if ok && len(s.missing(resolved)) == 0 {
		return resolved, nil // another process was faster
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
		return Lock{}, fmt.Errorf("the list of an archive's files disappeared from %s while it was used", s.Dir)
	}
	return resolved, resolved.validateResolved()
}

// validateResolved finds places that an archive's files take twice.
func (l Lock) validateResolved() error {
	for n := range l.Items {
		if n > 0 && l.Items[n].Place == l.Items[n-1].Place {
			return fmt.Errorf("two archives bring %s", l.Items[n].Place)
		}
	}
	return nil
}

// missing are the items, each checksum once, that must be brought in. Local
// files stay where they are unless they are archives.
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

// fetch brings items in: from the sources, then each kind by its client. Every
// client is tried although one before failed, so that one run brings and tells
// as much as it can.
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
		s.fromMaven(ctx, tmp, maven),
		s.fromWeb(ctx, tmp, web),
		s.fromFiles(tmp, local),
	)
}

// fromSources takes what directories of blobs have, and returns what they do not.
// A damaged blob is an error: a directory that was carried in by hand is meant
// to be complete, and going to the network instead would hide that.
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

// source returns the path of an item in the first directory that has it; "" if none has.
func (s *Store) source(i Item) string {
	for _, dir := range s.Sources {
		path := filepath.Join(dir, i.checksum())
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// Fetchable returns a *MissingToolError if a program is not installed that must fetch files of the lock. It fetches nothing.
func (s *Store) Fetchable(l Lock) error {
	var items []Item
	for _, i := range s.missing(l) {
		if i.Maven != "" && s.source(i) == "" {
			items = append(items, i)
		}
	}
	if len(items) == 0 {
		return nil
	}
	_, err := s.mavenTool().path(items)
	return err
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

// Export writes everything the lock must fetch into dir, one file a checksum,
// ready to be carried to a controller without a network and named in
// Store.Sources there. What is in dir already stays.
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
			continue // there already, or text or a local file: these come with the lock
		}
		// Renamed into place, so that a cut-off export leaves no half a file.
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

// downloadLimit is far above any release and far below a full disk, in bytes:
// a server that never stops sending is not believed for ever.
const downloadLimit = 4 << 30

// fromWeb fetches items one after the other: they are few and large.
func (s *Store) fromWeb(ctx context.Context, tmp string, items []Item) error {
	var errs []error
	for _, i := range items {
		s.report("fetching", i.URL, i.Size)
		if err := s.download(ctx, tmp, i); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (s *Store) download(ctx context.Context, tmp string, i Item) (err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, i.URL, nil)
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	// An archive is wanted as it is: a transport that decompresses it on the
	// way would change its checksum.
	request.Header.Set("Accept-Encoding", "identity")
	client := s.HTTP
	if client == nil {
		client = http.DefaultClient
	}
	response, err := client.Do(request)
	if err != nil {
		return &FetchError{Tool: "HTTP", Items: []string{i.String()}, Err: err}
	}
	defer func() { err = errors.Join(err, response.Body.Close()) }()
	if response.StatusCode != http.StatusOK {
		return &FetchError{Tool: "HTTP", Items: []string{i.String()}, Err: fmt.Errorf("the server answered %s", response.Status)}
	}
	file := filepath.Join(tmp, i.checksum())
	if err := save(file, response.Body, i.Size); err != nil {
		return &FetchError{Tool: "HTTP", Items: []string{i.String()}, Err: err}
	}
	return s.admit(i, file, i.URL)
}

// save writes r to file, up to the limit or the known size.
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
		return fmt.Errorf("it is larger than %d bytes", limit)
	}
	return nil
}
