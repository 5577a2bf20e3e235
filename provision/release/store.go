package release

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/message/phrase"
	"weir/provision/workstation/filelock"
)

// fetchTimeout limits the time to fetch all missing items of one lock. It leaves ample room for 500 MB over
// a slow office connection.
const fetchTimeout = 30 * time.Minute

// Store is a content-addressed cache of release files (blobs) and of the packs built from them. Multiple
// processes can share its directory. A Store is safe for concurrent use and must not be copied.
type Store struct {
	// Dir is the cache directory. It is created if it does not exist.
	Dir string
	// Sources are directories written by Export. They are searched before the network is used.
	Sources []string
	// Maven is the Maven command. It defaults to "mvn".
	Maven string
	// Repository is the URL from which artifacts are downloaded without Maven. It defaults to Maven Central.
	Repository string
	// HTTP is the client used for downloads. If nil, a client that honors the proxy environment variables is
	// used.
	HTTP *http.Client
	// Progress, if not nil, is called at the start of each step. It may be called concurrently if several
	// goroutines use the store.
	Progress func(Progress)

	mu       sync.Mutex
	verified map[string]Pack // packs that this process has verified, keyed by digest
}

// Progress describes a step that the store is starting.
type Progress struct {
	// Action is "waiting", "resolving", "copying", "fetching", "unpacking" or "packing".
	Action string
	// Subject identifies the object of the step, such as "105 files with mvn" or "kafka 3.9.2".
	Subject string
	// Bytes is the amount of data involved, or 0 if it is unknown.
	Bytes int64
}

// String returns a human-readable progress line.
func (p Progress) String() string {
	if p.Bytes < 1e5 {
		return p.Action + " " + p.Subject
	}
	return fmt.Sprintf("%s %s (%.1f MB)", p.Action, p.Subject, float64(p.Bytes)/1e6)
}

// DefaultDir returns the default cache directory: $WEIR_CACHE if it is set, otherwise weir under the user's
// cache directory ($XDG_CACHE_HOME).
func DefaultDir() (string, error) {
	if dir := os.Getenv("WEIR_CACHE"); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("cannot determine the cache directory: %w; set WEIR_CACHE", err)
	}
	return filepath.Join(dir, "weir"), nil
}

// sharedDir is the name of the [Shared] directory within the cache.
const sharedDir = "machines"

// Shared returns the cache subdirectory that all local containers share. It holds packs and Java class data
// archives. Shared returns "" if the directory cannot be created, in which case the containers run without it.
func Shared() string {
	cache, err := DefaultDir()
	if err != nil {
		return ""
	}
	dir := filepath.Join(cache, sharedDir)
	if os.MkdirAll(dir, 0o755) != nil || strings.Contains(dir, ":") { // the container engine treats ':' as a separator in mount specs
		return ""
	}
	return dir
}

// SourcesVariable is the environment variable that lists directories written by `ops stack fetch`. It uses the same
// separator as PATH.
const SourcesVariable = "WEIR_FETCHED"

// DefaultSources returns the directories listed in $WEIR_FETCHED.
func DefaultSources() []string {
	return slices.DeleteFunc(filepath.SplitList(os.Getenv(SourcesVariable)), func(dir string) bool { return dir == "" })
}

func (s *Store) blob(checksum string) string { return filepath.Join(s.Dir, "blobs", checksum) }

// has reports whether an item is in the store. It checks the size because a blob can be left empty by a power
// failure.
func (s *Store) has(i Item) bool {
	info, err := os.Stat(s.blob(i.checksum()))
	return err == nil && info.Mode().IsRegular() && (i.Size == 0 || i.Size == info.Size())
}

func (s *Store) report(doing, what string, bytes int64) {
	if s.Progress != nil {
		s.Progress(Progress{Action: doing, Subject: what, Bytes: bytes})
	}
}

// exclusive runs work while holding the store's file lock, which excludes both other goroutines and other
// processes. work gets a temporary directory that is removed afterwards. Leftovers from a killed process are
// removed first.
func (s *Store) exclusive(ctx context.Context, work func(ctx context.Context, tmp string) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	for _, dir := range []string{"blobs", "packs", "trees"} {
		if err := os.MkdirAll(filepath.Join(s.Dir, dir), 0o755); err != nil {
			return fmt.Errorf("create cache directory: %w; set WEIR_CACHE to a writable directory", err)
		}
	}
	unlock, err := s.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	tmp := filepath.Join(s.Dir, "tmp")
	if err := errors.Join(os.RemoveAll(tmp), os.Mkdir(tmp, 0o700)); err != nil {
		return fmt.Errorf("prepare cache directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	return work(ctx, tmp)
}

// lock acquires the store's file lock.
func (s *Store) lock(ctx context.Context) (unlock func(), err error) {
	waiting := func() { s.report("waiting", "for another process to release the lock on "+s.Dir, 0) }
	return filelock.Acquire(ctx, filepath.Join(s.Dir, "lock"), waiting)
}

// admit moves a fetched file into the store if its checksum matches, and deletes it otherwise. from names the
// file's source in error messages.
func (s *Store) admit(i Item, file, from string) (err error) {
	f, err := os.Open(file)
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	got, err := checksumLike(f, i.checksum())
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	if got != i.checksum() {
		return errors.Join(&MismatchError{Item: i.String(), From: from, Want: i.checksum(), Got: got}, os.Remove(file))
	}
	if err := os.Chmod(file, 0o444); err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	return os.Rename(file, s.blob(i.checksum()))
}

// checksumLike returns the checksum of r, using the same algorithm as want.
func checksumLike(r io.Reader, want string) (string, error) {
	h := hasherFor(want)
	if _, err := io.Copy(h, r); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// hasherFor returns a SHA-512 or SHA-256 hash, depending on the length of checksum.
func hasherFor(checksum string) hash.Hash {
	if len(checksum) == hex.EncodedLen(sha512.Size) {
		return sha512.New()
	}
	return sha256.New()
}

// MismatchError is returned when a fetched file does not match the locked checksum. The file is discarded.
type MismatchError struct {
	Item string
	// From is the source of the item: "mvn", a URL or a path.
	From      string
	Want, Got string
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("checksum mismatch for %s from %s: expected %s, got %s; the file was discarded (the mirror "+
		"or the copy in ~/.m2/repository may be corrupt, or the lock file may be out of date)",
		e.Item, e.From, e.Want, e.Got)
}

// MissingToolError is returned when the client needed to fetch items is not installed.
type MissingToolError struct {
	// Tool is the command that was not found.
	Tool string
	// Install explains how to install the tool.
	Install string
	// Items are the items that need the tool.
	Items []string
}

func (e *MissingToolError) Error() string {
	return fmt.Sprintf("%s is not installed but is required to download %s: %s; %s, or set WEIR_FETCHED to a directory created by `ops stack fetch`",
		e.Tool, count(len(e.Items), "file"), phrase.JoinTruncated(e.Items, shownItems), e.Install)
}

// FetchError is returned when a client ran but did not fetch all items.
type FetchError struct {
	Tool string
	// Items are the items that are still missing.
	Items []string
	// Output is the tail of the client's output.
	Output string
	Err    error
}

func (e *FetchError) Error() string {
	s := fmt.Sprintf("%s failed to download %s: %s", e.Tool, count(len(e.Items), "file"), phrase.JoinTruncated(e.Items, shownItems))
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	s += "; check network access to the source, or set WEIR_FETCHED to a directory created by `ops stack fetch`"
	if e.Output != "" {
		s += "; last output:\n" + e.Output
	}
	return s
}

func (e *FetchError) Unwrap() error { return e.Err }

// shownItems is the maximum number of items listed in an error message.
const shownItems = 5

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func names(items []Item) []string {
	var names []string
	for _, i := range items {
		names = append(names, i.String())
	}
	return names
}
