package release

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/renameio/v2"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"weir/provision/message/hint"
)

// LocksDir is the directory of a project that holds the lock files of releases that are not built into weir.
const LocksDir = "locks"

// Coordinates describe a release as Maven artifacts and their runtime dependencies.
type Coordinates struct {
	// Name and Version identify the release, and therefore its lock file. An empty version is derived from the
	// other fields, so that changing any of them selects another lock file.
	Name, Version string
	// Dir is the directory of the JARs within the release.
	Dir string
	// Roots lists the artifacts, each as group:artifact:version[:classifier].
	Roots []string
	// Exclude lists dependencies to omit, each as group:artifact. Either part can be *.
	Exclude []string
}

func (c Coordinates) version() string {
	if c.Version != "" {
		return c.Version
	}
	return sum(fmt.Appendf(nil, "%q %q %q", c.Dir, c.Roots, c.Exclude))[:12]
}

// String returns the release's name and version.
func (c Coordinates) String() string { return c.Name + " " + c.version() }

// File returns the path of the release's lock file, relative to the project directory.
func (c Coordinates) File() string { return filepath.Join(LocksDir, c.Name+"-"+c.version()+".yaml") }

// UnlockedError is returned for a release that has no lock file yet. [Store.WithLocks] creates the file.
type UnlockedError struct {
	Coordinates Coordinates
	// Root is the project directory, or "" if there is no project.
	Root string
}

func (e *UnlockedError) Error() string {
	return fmt.Sprintf("%s has no lock file %s", e.Coordinates, e.Coordinates.File())
}

// Lock returns the release's lock from the project at root, or otherwise the built-in one. The project's file takes
// precedence, so that a newer weir with a built-in lock does not reinstall the release. Lock never uses the network.
// It returns an *UnlockedError if there is neither, and another error if the file was edited or damaged.
func (c Coordinates) Lock(root string) (Lock, error) {
	if !namePattern.MatchString(c.Name) || !namePattern.MatchString(c.version()) {
		return Lock{}, fmt.Errorf("invalid release name %q; must contain only letters, digits and . _ + -", c)
	}
	if root != "" {
		if data, err := os.ReadFile(filepath.Join(root, c.File())); !errors.Is(err, fs.ErrNotExist) {
			if err != nil {
				return Lock{}, fmt.Errorf("read the lock file of %s: %w", c, err)
			}
			l, err := c.unseal(data)
			return l, hint.Wrap(err, "restore the file from version control, or delete it and run `ops preview` to resolve %s again", c)
		}
	}
	if slices.Contains(Available(), strings.Replace(c.Name+"-"+c.version(), "-", " ", 1)) {
		return Named(c.Name, c.version())
	}
	return Lock{}, &UnlockedError{Coordinates: c, Root: root}
}

// sealPattern matches the comment that holds the checksum of a project's lock file.
var sealPattern = regexp.MustCompile(`(?m)^# checksum: ([0-9a-f]{64})\s*$`)

// seal returns the text of a project's lock file. The checksum covers the parsed content rather than the text, so it
// survives a change of line endings. It detects accidents such as a bad merge, and is no signature.
func (c Coordinates) seal(l Lock) ([]byte, error) {
	body, err := l.Encode()
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(nil, "# Resolved by weir from %s.\n# Commit this file, and do not edit it.\n# checksum: %s\n%s",
		strings.Join(c.Roots, ", "), contentSum(l), body), nil
}

// contentSum returns the checksum of a lock of Maven artifacts. It does not depend on the YAML encoder's layout.
func contentSum(l Lock) string {
	text := []byte(l.String() + "\n")
	for _, i := range l.Items {
		text = fmt.Appendf(text, "%s %s %s %d %t\n", i.Place, i.Maven, i.SHA256, i.Size, i.Executable)
	}
	return sum(text)
}

// unseal parses a project's lock file, and checks that seal wrote it for this release.
func (c Coordinates) unseal(data []byte) (Lock, error) {
	data, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), data) // invalid characters are replaced
	l, err := Parse(c.File(), data)
	seal := sealPattern.FindSubmatch(data)
	switch {
	case err != nil:
		return Lock{}, fmt.Errorf("lock file %s is damaged: %s", c.File(), strings.Join(strings.Fields(causeOf(err).Error()), " "))
	case l.String() != c.String():
		return Lock{}, fmt.Errorf("lock file %s describes %s, not %s", c.File(), l, c)
	case seal == nil || string(seal[1]) != contentSum(l):
		return Lock{}, fmt.Errorf("lock file %s was edited or truncated: its content does not match its checksum line", c.File())
	case slices.ContainsFunc(l.Items, func(i Item) bool { return i.Maven == "" || i.Unpack != nil }):
		return Lock{}, fmt.Errorf("lock file %s lists a file that is not a Maven artifact", c.File())
	}
	return l, nil
}

// causeOf removes the file name that Parse adds to an error.
func causeOf(err error) error {
	if cause := errors.Unwrap(err); cause != nil {
		return cause
	}
	return err
}

// WithLocks calls read, which reads locks with [Coordinates.Lock]. Whenever read returns an *UnlockedError, WithLocks
// resolves that release with Maven, writes its lock file into the project and calls read again. It returns the files
// that it wrote, relative to the project directory, even if it fails.
func (s *Store) WithLocks(ctx context.Context, read func() error) (written []string, err error) {
	var attempted []string
	for {
		err := read()
		unlocked, ok := errors.AsType[*UnlockedError](err)
		if !ok || slices.Contains(attempted, unlocked.Coordinates.File()) {
			return written, err
		}
		if unlocked.Root == "" {
			return written, hint.Wrap(fmt.Errorf("%w, and there is no project to write it to", err), "set WEIR_ROOT to the directory that contains Pulumi.yaml")
		}
		attempted = append(attempted, unlocked.Coordinates.File())
		wrote, err := s.writeLock(ctx, unlocked.Root, unlocked.Coordinates)
		if err != nil {
			return written, err
		}
		if wrote {
			written = append(written, unlocked.Coordinates.File())
		}
	}
}

// writeLock resolves a release and writes its lock file, unless another resource or process did so first.
func (s *Store) writeLock(ctx context.Context, root string, c Coordinates) (wrote bool, err error) {
	file := filepath.Join(root, c.File())
	err = s.exclusive(ctx, func(ctx context.Context, tmp string) error {
		if _, err := os.Stat(file); err == nil {
			return nil
		}
		l, err := s.resolveMaven(ctx, tmp, c)
		if err != nil {
			return explainUnresolved(c, err)
		}
		data, err := c.seal(l)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(file), 0o755)
		}
		if err == nil {
			err = renameio.WriteFile(file, data, 0o644)
		}
		if err != nil {
			return fmt.Errorf("write the lock file of %s: %w", c, err)
		}
		wrote = true
		return nil
	})
	return wrote, err
}

// Written returns the notice for a lock file that [Store.WithLocks] wrote.
func Written(file string) string {
	return "wrote " + file + "; commit it, so that everyone installs the same files"
}

var (
	// notFoundPattern matches Maven's report of an artifact that no repository has, also if it cached that result.
	notFoundPattern = regexp.MustCompile(`(?:Could not find artifact|Failure to find) (\S+)|(\S+) was not found in`)
	// mavenErrorPattern matches an error line of Maven, without its reference to the help page.
	mavenErrorPattern = regexp.MustCompile(`(?m)^\[ERROR\] (.+?)(?: -> \[Help \d+\])?$`)
)

// explainUnresolved reduces a failure of Maven to one line and a next step.
func explainUnresolved(c Coordinates, err error) error {
	if missing, ok := errors.AsType[*MissingToolError](err); ok {
		return hint.Wrap(fmt.Errorf("%s has no lock file, and %s, which resolves it, is not installed", c, missing.Tool),
			"%s, or run `ops stack fetch` on a host that has it and copy %s from there", missing.Install, c.File())
	}
	fetch, ok := errors.AsType[*FetchError](err)
	if !ok || errors.Is(err, context.Canceled) {
		return fmt.Errorf("resolve %s: %w", c, err)
	}
	if m := notFoundPattern.FindStringSubmatch(fetch.Output); m != nil {
		return hint.Wrap(fmt.Errorf("cannot resolve %s: %s%s does not exist in the repositories that Maven is configured for", c, m[1], m[2]),
			"check the version; a new release can take some hours to reach a mirror")
	}
	reason := fmt.Sprint(fetch.Err, ": ", strings.Join(strings.Fields(fetch.Output), " "))
	if m := mavenErrorPattern.FindStringSubmatch(fetch.Output); m != nil {
		reason = m[1]
	}
	return hint.Wrap(fmt.Errorf("cannot resolve %s: %s failed: %s", c, fetch.Tool, reason),
		"check the version, and that Maven can reach the repositories in its settings.xml")
}
