package release

import (
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"unicode"

	"weir/provision/problem"
)

// SumsFile is the path of the checksum file in the release tree.
const SumsFile = "SHA256SUMS"

var (
	// namePattern matches names that are safe to use in file names on any system.
	namePattern   = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+-]{0,63}$`)
	mavenPattern  = regexp.MustCompile(`^([\w.-]+):([\w.-]+):([\w.+-]+)(?::([\w.-]+))?(?:@([\w.]+))?$`)
	sha256Pattern = regexp.MustCompile(`^[0-9a-f]{64}$`)
	sha512Pattern = regexp.MustCompile(`^[0-9a-f]{128}$`)
)

// Validate returns all problems with the lock as a *problem.Error, or nil if it is valid.
func (l Lock) Validate() error {
	var p problem.List
	if !namePattern.MatchString(l.Name) {
		p.Add("name", "invalid name %q; must contain only letters, digits and . _ + -, such as \"kafka\"", l.Name)
	}
	if !namePattern.MatchString(l.Version) {
		p.Add("version", "invalid version %q; must contain only letters, digits and . _ + -, such as \"3.9.2\"", l.Version)
	}
	if len(l.Items) == 0 {
		p.Add("items", "a release must contain at least one file")
	}
	for n, i := range l.Items {
		i.validate(fmt.Sprintf("items[%d] %s", n, i.Place), &p)
	}
	l.validatePlaces(&p)
	return p.Err()
}

// validatePlaces reports duplicate paths, and paths whose parent directory is also a file.
func (l Lock) validatePlaces(p *problem.List) {
	files := map[string]int{}
	for n, i := range l.Items {
		if i.Unpack != nil {
			continue
		}
		if first, ok := files[i.Place]; ok {
			p.Add(fmt.Sprintf("items[%d] %s", n, i.Place), "has the same path as items[%d]", first)
			continue
		}
		files[i.Place] = n
	}
	for n, i := range l.Items {
		for dir := path.Dir(i.Place); dir != "." && dir != "/"; dir = path.Dir(dir) {
			if other, ok := files[dir]; ok {
				p.Add(fmt.Sprintf("items[%d] %s", n, i.Place), "parent directory %s is declared as a file by items[%d]", dir, other)
			}
		}
	}
}

func (i Item) validate(where string, p *problem.List) {
	if err := checkPlace(i.Place); err != nil && !(i.Unpack != nil && i.Place == ".") {
		p.Add(where, "%v", err)
	}
	i.validateSource(where, p)
	i.validateChecksum(where, p)
	if i.Size < 0 {
		p.Add(where, "invalid size %d; must not be negative", i.Size)
	}
	if i.Unpack != nil && (i.Unpack.Strip < 0 || i.Unpack.Strip > 8) {
		p.Add(where, "invalid strip count %d; must be between 0 and 8", i.Unpack.Strip)
	}
	if i.Unpack != nil && i.Executable {
		p.Add(where, "unpack and executable cannot both be set; file modes come from the archive")
	}
}

func (i Item) validateSource(where string, p *problem.List) {
	var sources []string
	for _, s := range []struct {
		kind, value string
		ok          func(string) bool
		expected    string
	}{
		{"maven", i.Maven, mavenPattern.MatchString, "group:artifact:version[:classifier][@type]"},
		{"url", i.URL, isWebAddress, "an http:// or https:// URL with a host and no credentials"},
		{"file", i.File, filepath.IsAbs, "an absolute path"},
		{"text", i.Text, func(string) bool { return i.Unpack == nil }, "an item without unpack"},
	} {
		if s.value == "" {
			continue
		}
		sources = append(sources, s.kind)
		if !s.ok(s.value) {
			p.Add(where, "invalid %s %q; expected %s", s.kind, s.value, s.expected)
		}
	}
	switch {
	case len(sources) == 0:
		p.Add(where, "a source is required; set one of maven, url, file or text")
	case len(sources) > 1:
		p.Add(where, "has %d sources (%s); only one is allowed", len(sources), strings.Join(sources, ", "))
	}
}

func (i Item) validateChecksum(where string, p *problem.List) {
	if i.SHA256 != "" && !sha256Pattern.MatchString(i.SHA256) {
		p.Add(where, "invalid sha256 %q; must be 64 lowercase hex digits", i.SHA256)
	}
	if i.SHA512 != "" && !sha512Pattern.MatchString(i.SHA512) {
		p.Add(where, "invalid sha512 %q; must be 128 lowercase hex digits", i.SHA512)
	}
	switch {
	case i.Text != "" && i.SHA256 != "" && i.SHA256 != sum([]byte(i.Text)):
		p.Add(where, "sha256 %s does not match the checksum of the text, %s", i.SHA256, sum([]byte(i.Text)))
	case i.SHA512 != "" && i.Unpack == nil:
		p.Add(where, "sha512 is supported only for archives; use sha256")
	case i.SHA256 != "" && i.SHA512 != "":
		p.Add(where, "sha256 and sha512 cannot both be set")
	case i.Text == "" && i.SHA256 == "" && i.SHA512 == "":
		p.Add(where, "a sha256 checksum is required")
	}
}

// checkPlace checks that place is a clean relative path that sha256sum can list without escaping.
func checkPlace(place string) error {
	switch {
	case !fs.ValidPath(place) || place == ".":
		return fmt.Errorf("invalid path %q: must be relative, with no .. or empty elements", place)
	case strings.ContainsFunc(place, func(r rune) bool { return r == '\\' || !unicode.IsPrint(r) }):
		return fmt.Errorf("invalid path %q: contains a backslash or an unprintable character", place)
	case place == SumsFile:
		return fmt.Errorf("path %s is reserved for the release's checksum file", SumsFile)
	}
	return nil
}

func isWebAddress(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil
}
