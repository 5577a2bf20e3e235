package machine

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"

	"weir/provision/properties"
)

// phases are their names, in order.
var phases = []string{Stage: "stage", Switch: "switch", Finish: "finish"}

func (p Phase) String() string { return phases[p] }

// MarshalText writes the phase's name.
func (p Phase) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText reads a phase's name.
func (p *Phase) UnmarshalText(text []byte) error {
	at := slices.Index(phases, string(text))
	if at < 0 {
		return fmt.Errorf("phase %q is none of %s", text, strings.Join(phases, ", "))
	}
	*p = Phase(at)
	return nil
}

// Explain adds to the plan what a person wants to read of it: how each text
// file changes, line by line. A secret's content is in none of it. is must be
// what the plan was made from.
func Explain(p Plan, is Observed) Plan {
	steps := make([]Step, len(p.Steps))
	manifest := ""
	if len(p.Steps) > 0 {
		if m, ok := is.Manifests[p.desired.Component]; ok {
			manifest = m.encode()
		}
	}
	for i, s := range p.Steps {
		switch {
		case s.Kind == "file" && s.file != nil:
			s.Secret, s.Diff = s.file.Secret, fileText(*s.file, is)
		case s.Kind == "manifest" && s.Action != Remove:
			s.Diff = unified(s.Target, manifest, s.manifest)
			manifest = s.manifest // the plan may write it twice
		}
		steps[i] = s
	}
	p.Steps = steps
	return p
}

// fileText returns the change of a file's content in the form of diff -u, or sizes and
// checksums where the old content is not known. It is empty where nothing changes, or where
// the content must not be shown.
func fileText(f File, is Observed) string {
	old, exists := is.Files[f.Path]
	regular := strings.HasPrefix(old.Kind, "regular")
	switch {
	case f.Secret, f.NoDiff, f.Once && exists && regular, exists && old.SHA256 == Digest(f.Content):
		return ""
	case !exists, !regular:
		return unified(f.Path, "", f.Content)
	case !old.Known:
		return fmt.Sprintf("%d bytes, sha256 %s, are replaced by %d bytes, sha256 %s\n", old.Size, old.SHA256, len(f.Content), Digest(f.Content))
	}
	return unified(f.Path, old.Content, f.Content)
}

// unified is the difference of two texts in the form of diff -u.
func unified(path, was, now string) string {
	if !printable(was) || !printable(now) {
		return fmt.Sprintf("%d bytes, sha256 %s, are replaced by %d bytes, sha256 %s\n", len(was), Digest(was), len(now), Digest(now))
	}
	from, to := path, path
	if was == "" {
		from = "/dev/null"
	}
	if now == "" {
		to = "/dev/null"
	}
	text := string(diff.Diff(from, []byte(properties.Masked(was)), to, []byte(properties.Masked(now))))
	_, body, _ := strings.Cut(text, "\n") // the command line that nobody typed
	return properties.WithoutDigests(body)
}

// printable says that a content is text. Content that a terminal would treat as commands,
// or that JSON would not give back, is described by size and digest instead.
func printable(content string) bool {
	return utf8.ValidString(content) && !strings.ContainsFunc(content, func(r rune) bool { return isControl(r) && r != '\n' && r != '\t' && r != '\r' })
}

// Printable is a text as a person may be shown it: what is more than one line of
// characters that can be seen is written as a Go string. Machines choose the
// names of strangers, and a terminal obeys what it prints.
func Printable(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return text
	}
	return strconv.Quote(text)
}
