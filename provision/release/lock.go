package release

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"weir/provision/machine/memo"
)

// Lock identifies a release and lists all of its items. Its YAML form is meant to be reviewed and committed.
type Lock struct {
	Name    string `yaml:"name"`
	Version string `yaml:"version"`
	// Items are sorted by Place.
	Items []Item `yaml:"items"`
}

// Item is a single file of the release tree, or an archive of files. Its source is exactly one of Maven, URL,
// File and Text.
type Item struct {
	// Place is the file's path in the tree, such as "libs/zookeeper-3.8.4.jar". For an archive, it is the
	// directory to unpack into, or "." for the root of the tree.
	Place string `yaml:"place"`

	// Maven is a coordinate of the form group:artifact:version[:classifier][@type]. The type defaults to jar.
	Maven string `yaml:"maven,omitempty"`
	// URL is fetched over HTTP or HTTPS. HTTPS_PROXY and related variables are honored.
	URL string `yaml:"url,omitempty"`
	// File is an absolute path on the workstation.
	File string `yaml:"file,omitempty"`
	// Text is the literal content of the file. It needs no checksum.
	Text string `yaml:"text,omitempty"`

	// SHA256 is the checksum in lowercase hex.
	SHA256 string `yaml:"sha256,omitempty"`
	// SHA512 can be used instead of SHA256 for an item that is unpacked, because some projects publish only
	// that checksum for their archives.
	SHA512 string `yaml:"sha512,omitempty"`
	// Size is the size in bytes, or 0 if it is unknown.
	Size int64 `yaml:"size,omitempty"`
	// Executable sets the file mode to 0755 instead of 0644.
	Executable bool `yaml:"executable,omitempty"`
	// Unpack, if set, marks the item as an archive that is replaced by its contents.
	Unpack *Unpack `yaml:"unpack,omitempty"`
}

// Unpack specifies how an archive is extracted into the tree.
type Unpack struct {
	// Strip is the number of leading directories that are dropped from the archive's paths.
	Strip int `yaml:"strip"`
	// Select, if set, returns the new path of a file, or "" to omit it. Of several files with the same new path,
	// the first is used. It also allows the archive to be a zip file.
	Select func(path string) string `yaml:"-"`
}

// Parse parses and validates a lock. file is used in error messages. Unknown keys are rejected so that a typo
// such as "exectuable" is not silently ignored.
func Parse(file string, data []byte) (Lock, error) {
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	decoder.KnownFields(true)
	var l Lock
	if err := decoder.Decode(&l); err != nil {
		return Lock{}, fmt.Errorf("lock file %s: %w", file, err)
	}
	if err := decoder.Decode(new(any)); !errors.Is(err, io.EOF) {
		return Lock{}, fmt.Errorf("lock file %s: must contain exactly one YAML document", file)
	}
	if err := l.Validate(); err != nil {
		return Lock{}, fmt.Errorf("lock file %s: %w", file, err)
	}
	l.sort()
	return l, nil
}

// Encode returns the lock as YAML that Parse accepts, with the items sorted by path.
func (l Lock) Encode() ([]byte, error) {
	l.Items = slices.Clone(l.Items)
	l.sort()
	var b bytes.Buffer
	encoder := yaml.NewEncoder(&b)
	encoder.SetIndent(2)
	if err := encoder.Encode(l); err != nil {
		return nil, fmt.Errorf("encode lock file for %s: %w", l, err)
	}
	return b.Bytes(), nil
}

// With returns a copy of the lock with items added. A new item replaces an existing file at the same path.
func (l Lock) With(items ...Item) Lock {
	taken := make(map[string]bool, len(items))
	for _, i := range items {
		taken[i.Place] = true
	}
	kept := slices.DeleteFunc(slices.Clone(l.Items), func(i Item) bool { return i.Unpack == nil && taken[i.Place] })
	l.Items = append(kept, items...)
	l.sort()
	return l
}

// String returns the release's name and version, such as "kafka 3.9.2".
func (l Lock) String() string { return l.Name + " " + l.Version }

func (l Lock) sort() {
	slices.SortStableFunc(l.Items, func(a, b Item) int { return cmp.Compare(a.Place, b.Place) })
}

// String describes the item for use in messages.
func (i Item) String() string {
	switch {
	case i.Text != "" || i.source() == "":
		return i.Place
	case i.Unpack != nil:
		return i.source()
	}
	return i.Place + " (" + i.source() + ")"
}

// source returns the item's Maven coordinate, URL or local path. It is empty for inline text and for an item
// that exists only in the store.
func (i Item) source() string { return cmp.Or(i.Maven, i.URL, i.File) }

// checksum returns the checksum under which the item is stored.
func (i Item) checksum() string {
	if i.Text != "" {
		return sum([]byte(i.Text))
	}
	return cmp.Or(i.SHA256, i.SHA512)
}

// ErrPacked is returned for a lock that contains an archive whose files are not known yet. [Store.Resolve]
// replaces archives with their files.
var ErrPacked = errors.New("archive contents are unknown until it is fetched")

// Sums returns the content of the tree's SHA256SUMS file in `sha256sum --check` format, sorted by path. Leading
// comments record the release's name and its executable files, so the content fully identifies the tree. Sums
// returns ErrPacked if the lock contains an archive.
func (l Lock) Sums() (string, error) {
	l.Items = append([]Item(nil), l.Items...)
	l.sort()
	var modes, sums strings.Builder
	for _, i := range l.Items {
		if i.Unpack != nil {
			return "", fmt.Errorf("release %s: %s: %w", l, i, ErrPacked)
		}
		if i.Executable {
			fmt.Fprintf(&modes, "# executable: %s\n", i.Place)
		}
		fmt.Fprintf(&sums, "%s  %s\n", i.checksum(), i.Place)
	}
	return fmt.Sprintf("# release: %s\n%s%s", l, modes.String(), sums.String()), nil
}

// Digest returns the release's identity, which is the hex SHA-256 of Sums. It returns ErrPacked if the lock
// contains an archive.
func (l Lock) Digest() (string, error) {
	if last, known := digests.Load(l.String()); known && slices.Equal(last.(digested).items, l.Items) {
		return last.(digested).digest, nil
	}
	sums, err := l.Sums()
	if err != nil {
		return "", err
	}
	digest := sum([]byte(sums))
	digests.Store(l.String(), digested{slices.Clone(l.Items), digest})
	return digest, nil
}

// digests holds the last digest of each release, because every spec needs one. It applies only to equal items.
var digests sync.Map

type digested struct {
	items  []Item
	digest string
}

// sum returns the hex SHA-256 of data.
func sum(data []byte) string {
	s := sha256.Sum256(data)
	return hex.EncodeToString(s[:])
}

// locks holds the built-in lock files. The go:generate line of each is in the package that installs the release.
//
//go:embed locks
var locks embed.FS

// Named returns the built-in lock with the given name and version.
func Named(name, version string) (Lock, error) {
	file := "locks/" + name + "-" + version + ".yaml"
	if _, err := fs.Stat(locks, file); err != nil {
		return Lock{}, fmt.Errorf("no lock file for %s %s (available: %s)", name, version, strings.Join(Available(), ", "))
	}
	l, err := parsed(file)()
	l.Items = slices.Clone(l.Items) // the caller may modify the slice
	return l, err
}

// parsed caches the built-in locks by file name, because parsing one takes a few milliseconds and every spec
// reads its lock.
var parsed = memo.Of(func(file string) func() (Lock, error) {
	return sync.OnceValues(func() (Lock, error) {
		data, _ := locks.ReadFile(file) // it is embedded
		return Parse(file, data)
	})
})

// Available lists the built-in locks, such as "kafka 3.9.2", sorted by file name.
func Available() []string { return slices.Clone(available()) }

var available = sync.OnceValue(func() []string {
	files, err := fs.Glob(locks, "locks/*.yaml")
	if err != nil {
		panic(err) // unreachable: the pattern is a valid constant
	}
	var names []string
	for _, f := range files {
		name := strings.TrimSuffix(strings.TrimPrefix(f, "locks/"), ".yaml")
		names = append(names, strings.Replace(name, "-", " ", 1))
	}
	return names
})
