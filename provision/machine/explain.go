package machine

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"

	"weir/provision/machine/properties"
)

// phases holds the name of each Phase.
var phases = []string{Stage: "stage", Switch: "switch", Finish: "finish"}

func (p Phase) String() string { return phases[p] }

// MarshalText encodes the phase as its name.
func (p Phase) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText decodes a phase from its name.
func (p *Phase) UnmarshalText(text []byte) error {
	at := slices.Index(phases, string(text))
	if at < 0 {
		return fmt.Errorf("invalid phase %q: must be one of %s", text, strings.Join(phases, ", "))
	}
	*p = Phase(at)
	return nil
}

// Explain returns p with a line-by-line diff added for each changed text file. The content of secret files is
// never included. is must be the observation that p was computed from.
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
			manifest = s.manifest // a plan can write the manifest twice
		}
		steps[i] = s
	}
	p.Steps = steps
	return p
}

// fileText returns a unified diff of a file's content, or only sizes and checksums if the old content is
// unknown. It returns "" if the content is unchanged or secret.
func fileText(f File, is Observed) string {
	old, exists := is.Files[f.Path]
	regular := strings.HasPrefix(old.Kind, "regular")
	switch {
	case f.Secret, f.NoDiff, f.Once && exists && regular, exists && old.SHA256 == Digest(f.Content):
		return ""
	case !exists, !regular:
		return unified(f.Path, "", f.Content)
	case !old.Known:
		return fmt.Sprintf("content changes from %d bytes (sha256 %s) to %d bytes (sha256 %s)\n", old.Size, old.SHA256, len(f.Content), Digest(f.Content))
	}
	return unified(f.Path, old.Content, f.Content)
}

// unified returns a unified diff of two texts, with secrets masked.
func unified(path, was, now string) string {
	if !printable(was) || !printable(now) {
		return fmt.Sprintf("content changes from %d bytes (sha256 %s) to %d bytes (sha256 %s)\n", len(was), Digest(was), len(now), Digest(now))
	}
	from, to := path, path
	if was == "" {
		from = "/dev/null"
	}
	if now == "" {
		to = "/dev/null"
	}
	text := string(diff.Diff(from, []byte(properties.Masked(was)), to, []byte(properties.Masked(now))))
	_, body, _ := strings.Cut(text, "\n") // drop the leading "diff" command line
	return properties.WithoutDigests(body)
}

// printable reports whether content is plain text. Content with control characters or invalid UTF-8 is unsafe
// for terminals and does not survive JSON encoding, so it is shown as a size and a digest instead.
func printable(content string) bool {
	return utf8.ValidString(content) && !strings.ContainsFunc(content, func(r rune) bool { return isControl(r) && r != '\n' && r != '\t' && r != '\r' })
}

// Printable returns text unchanged if it is a single line of printable characters, and as a quoted Go string
// otherwise. Names of unmanaged files come from the machine and could contain terminal control sequences.
func Printable(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return text
	}
	return strconv.Quote(text)
}
