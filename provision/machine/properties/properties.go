// Package properties reads and writes the Java properties files that configure Kafka and ZooKeeper. Generated
// files are organized into commented sections for readability.
//
// This package is not part of weir's public API.
package properties

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"weir/provision/problem"
)

// Setting is a key-value pair in a properties file.
type Setting struct {
	Key, Value string
	// Note is an optional comment written above the setting.
	Note string
}

// Section is a group of settings under one comment.
type Section struct {
	Title    string
	Settings []Setting
}

// File is a whole properties file.
type File []Section

// Comments that mark user overrides in a generated file.
const (
	insteadOf      = "from the configuration, instead of "
	overridesTitle = "From the configuration."
)

// Override returns a copy of f with the user's overrides applied. Existing keys are replaced in place, and new
// keys are appended in a separate section, sorted by key.
func (f File) Override(overrides map[string]string) File {
	rest := maps.Clone(overrides)
	out := make(File, 0, len(f)+1)
	for _, s := range f {
		s.Settings = slices.Clone(s.Settings)
		for i, line := range s.Settings {
			if v, ok := overrides[line.Key]; ok {
				s.Settings[i] = Setting{Key: line.Key, Value: v, Note: insteadOf + line.Value}
				delete(rest, line.Key)
			}
		}
		out = append(out, s)
	}
	if len(rest) == 0 {
		return out
	}
	last := Section{Title: overridesTitle}
	for _, k := range slices.Sorted(maps.Keys(rest)) {
		last.Settings = append(last.Settings, Setting{Key: k, Value: rest[k]})
	}
	return append(out, last)
}

// String returns the file's content. It is pure ASCII, so java.util.Properties can read it in any encoding.
func (f File) String() string {
	var b strings.Builder
	for i, s := range f {
		if i > 0 {
			b.WriteByte('\n')
		}
		comment(&b, s.Title)
		for _, line := range s.Settings {
			if line.Note != "" {
				comment(&b, line.Note)
			}
			b.WriteString(escape(line.Key, " :=#!") + "=" + EscapeValue(line.Value) + "\n")
		}
	}
	return b.String()
}

func comment(b *strings.Builder, s string) {
	for line := range strings.Lines(s) {
		b.WriteString("# " + escape(strings.TrimRight(line, "\n"), "") + "\n")
	}
}

// EscapeValue is like escape but also escapes a leading space, which a parser would otherwise skip.
func EscapeValue(v string) string {
	e := escape(v, "")
	if strings.HasPrefix(e, " ") {
		return `\` + e
	}
	return e
}

// escape escapes backslashes, control characters and non-ASCII characters for Properties.load. It also puts a
// backslash before every character listed in also.
func escape(s, also string) string {
	if !strings.ContainsAny(s, also) && !strings.ContainsFunc(s, func(r rune) bool { return r == '\\' || r < 0x20 || r > 0x7e }) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		switch {
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\t':
			b.WriteString(`\t`)
		case r == '\r':
			b.WriteString(`\r`)
		case r == '\\' || strings.ContainsRune(also, r):
			b.WriteString(`\` + string(r))
		case r < 0x20 || r > 0x7e:
			for _, u := range utf16.Encode([]rune{r}) {
				fmt.Fprintf(&b, `\u%04x`, u)
			}
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

var keyPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// Check adds a problem for each override whose key is malformed or reserved. A key is reserved if instead
// returns an alternative for it.
func Check(at string, overrides map[string]string, instead func(key string) string, problems *problem.List) {
	for _, key := range slices.Sorted(maps.Keys(overrides)) {
		path := fmt.Sprintf("%s[%q]", at, key)
		switch use := instead(key); {
		case !keyPattern.MatchString(key):
			problems.Add(path, "invalid setting name; must contain only letters, digits and . _ -")
		case use != "":
			problems.Add(path, "is managed by weir; %s", use)
		}
	}
}

// Overrides returns the settings that [File.Override] applied to a file, identified by the comments above them.
// This includes overrides that are equal to the generated value.
func Overrides(text string) (map[string]string, error) {
	var overrides strings.Builder
	last, next := false, false
	for line := range strings.Lines(text) {
		switch {
		case strings.HasPrefix(line, "# "+insteadOf):
			next = true
		case strings.TrimRight(line, "\r\n") == "# "+overridesTitle:
			last = true
		case strings.HasPrefix(line, "#"):
		case next || last:
			overrides.WriteString(line)
			next = false
		}
	}
	return Parse(overrides.String())
}

// SecretKeywords is a regular expression that matches the parts of a name that mark its value as a secret.
const SecretKeywords = `password|passwd|passphrase|secret|credential|api[_-]?key|private[_-]?key|token|encryptionsalt`

// secretLine matches a line that assigns a secret: one of Kafka's settings of type PASSWORD, or a plugin
// setting with a similar name.
var secretLine = regexp.MustCompile(`(?i)^(\s*[\w.-]*(?:` + SecretKeywords + `|\.key|jaas\.config)s?\s*[=:]\s*)(\S.*)$`)

// Masked returns text with the value of every secret setting, including continuation lines, replaced by a short
// digest. Equal values get equal digests, so a diff still detects changes.
func Masked(text string) string {
	var out strings.Builder
	out.Grow(len(text))
	lines := strings.SplitAfter(text, "\n")
	for i := 0; i < len(lines); i++ {
		found := matchSecret(strings.TrimRight(lines[i], "\r\n"))
		if found == nil {
			out.WriteString(lines[i])
			continue
		}
		value, end := found[2], lines[i][len(found[0]):]
		for endsInBackslash(strings.TrimRight(lines[i], "\r\n")) && i+1 < len(lines) {
			i++
			value, end = value+lines[i], ""
			if strings.HasSuffix(lines[i], "\n") {
				end = "\n"
			}
		}
		fmt.Fprintf(&out, "%s[secret %.4x]%s", found[1], sha256.Sum256([]byte(value)), end)
	}
	return out.String()
}

// HasSecret reports whether text contains a value that Masked would hide. A JAAS login module without options
// does not count as a secret.
func HasSecret(text string) bool {
	for line := range strings.SplitSeq(text, "\n") {
		if matchSecret(strings.TrimRight(line, "\r")) != nil && !optionless.MatchString(line) {
			return true
		}
	}
	return false
}

// optionless matches a JAAS setting whose login module has no options, such as the broker's SCRAM module.
var optionless = regexp.MustCompile(`^[\w.-]*jaas\.config=[\w.]+ \w+;$`)

// WithoutDigests removes the digests from the output of Masked so that it is safe to display. A digest could be
// used to confirm a guessed password.
func WithoutDigests(text string) string { return digested.ReplaceAllString(text, "[secret]") }

var digested = regexp.MustCompile(`\[secret [0-9a-f]{8}\]`)

// secretEndings has the ending of each keyword of secretLine.
var secretEndings = strings.Fields("password passwd passphrase secret credential key token encryptionsalt jaas.config")

// matchSecret returns the submatches of secretLine. That expression is slow, and every plan masks every file, so the end
// of the setting's name is checked first.
func matchSecret(line string) []string {
	end := strings.IndexAny(line, "=:")
	if end < 0 {
		return nil
	}
	name := strings.TrimSuffix(strings.ToLower(strings.TrimSpace(line[:end])), "s")
	if !slices.ContainsFunc(secretEndings, func(ending string) bool { return strings.HasSuffix(name, ending) }) {
		return nil
	}
	return secretLine.FindStringSubmatch(line)
}
