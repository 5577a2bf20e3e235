// Package properties writes Java properties files, which configure ZooKeeper
// and Kafka, in the order in which a person reads them best.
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

// Setting is one line of a file.
type Setting struct {
	Key, Value string
	// Note is a comment above the line; empty is none.
	Note string
}

// Section is a group of settings under one comment.
type Section struct {
	Title    string
	Settings []Setting
}

// File is a whole properties file.
type File []Section

// What stands above a person's own settings.
const (
	insteadOf      = "from the configuration, instead of "
	overridesTitle = "From the configuration."
)

// Override returns the file with a person's own settings: those it already has
// are replaced where they stand, the others follow in a section of their own,
// sorted by key.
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

// String is the file's text, readable by java.util.Properties in any encoding.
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
			b.WriteString(escape(line.Key, " :=#!") + "=" + escapeValue(line.Value) + "\n")
		}
	}
	return b.String()
}

func comment(b *strings.Builder, s string) {
	for line := range strings.Lines(s) {
		b.WriteString("# " + escape(strings.TrimRight(line, "\n"), "") + "\n")
	}
}

// escapeValue also keeps leading white space, which a reader would skip.
func escapeValue(v string) string {
	e := escape(v, "")
	if strings.HasPrefix(e, " ") {
		return `\` + e
	}
	return e
}

// escape writes backslashes, control characters and all that is not ASCII the
// way Properties.load reads them, and puts a backslash before each of also.
func escape(s, also string) string {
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

// Check adds a problem for each of a person's own settings that cannot be
// taken: its key is not one, or instead says which field to use in its place.
func Check(at string, overrides map[string]string, instead func(key string) string, problems *problem.List) {
	for _, key := range slices.Sorted(maps.Keys(overrides)) {
		path := fmt.Sprintf("%s[%q]", at, key)
		switch use := instead(key); {
		case !keyPattern.MatchString(key):
			problems.Add(path, "is not a settings key; write letters, digits and . _ -")
		case use != "":
			problems.Add(path, "is set by weir; %s", use)
		}
	}
}

// Own returns the settings that [File.Override] has put into a file, as far as the
// comments above them tell: a value that is also the file's own is among them.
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

// Telling are the parts of names that mark a value as secret.
const SecretKeywords = `password|passwd|passphrase|secret|credential|api[_-]?key|private[_-]?key|token|encryptionsalt`

// secretLine is a line that gives a secret setting its value: Kafka's own of type
// PASSWORD, and what plugins call so.
var secretLine = regexp.MustCompile(`(?i)^(\s*[\w.-]*(?:` + SecretKeywords + `|\.key|jaas\.config)s?\s*[=:]\s*)(\S.*)$`)

// Masked is a text with the values of secret settings replaced, whole: those that a
// backslash continues on the next line, too. Equal values are replaced alike, so
// that a comparison still finds a change.
func Masked(text string) string {
	if !secretWords.MatchString(text) {
		return text
	}
	var out strings.Builder
	lines := strings.SplitAfter(text, "\n")
	for i := 0; i < len(lines); i++ {
		found := secretLine.FindStringSubmatch(strings.TrimRight(lines[i], "\r\n"))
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

// HasSecret says whether Masked hides a secret in the text. A login module without options has none.
func HasSecret(text string) bool {
	text = optionless.ReplaceAllString(text, "")
	return Masked(text) != text
}

// optionless is the line of such a module: Kafka's own for SCRAM.
var optionless = regexp.MustCompile(`(?m)^[\w.-]*jaas\.config=[\w.]+ \w+;$`)

// WithoutDigests is a text of Masked's as people may see it: a digest would confirm a
// guessed password.
func WithoutDigests(text string) string { return digested.ReplaceAllString(text, "[secret]") }

var digested = regexp.MustCompile(`\[secret [0-9a-f]{8}\]`)

// secretWords are in every text with something to mask.
var secretWords = regexp.MustCompile(`(?i)` + SecretKeywords + `|\.key|jaas\.config`)
