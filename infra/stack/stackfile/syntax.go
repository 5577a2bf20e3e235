package stackfile

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"weir/provision/problem"
)

// syntaxHints maps common yaml.v3 errors to an explanation. The line number in those errors often points to
// just before the section rather than to the mistake.
var syntaxHints = map[string]string{
	"did not find expected key":                      "keys in the same section must have the same indentation",
	"did not find expected '-' indicator":            "items in the same list must have the same indentation",
	"did not find expected ',' or '}'":               "a comma or a closing brace is missing",
	"did not find expected ',' or ']'":               "a comma or a closing bracket is missing",
	"mapping values are not allowed in this context": "a colon, or the space after it, is missing on this line or the previous one",
}

// asUTF8 returns the text that the YAML parser reads: it skips a byte-order mark, and decodes UTF-16 that has one.
func asUTF8(file []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), file) // invalid characters are replaced
	return text
}

// ExplainSyntaxError adds a hint and the actual line number to a yaml.v3 error message.
func ExplainSyntaxError(file []byte, msg string) string {
	file = asUTF8(file)
	for mistake, cause := range syntaxHints {
		switch {
		case !strings.HasSuffix(msg, mistake):
		case bytes.Count(file, []byte("\n")) > maxReparseLines:
			return msg + "; " + cause
		default:
			return fmt.Sprintf("yaml: line %d: %s; %s", firstLineWith(file, mistake), mistake, cause)
		}
	}
	return msg
}

// maxReparseLines is the size of the largest file that is parsed repeatedly to locate a syntax error.
const maxReparseLines = 1000

// firstLineWith locates a syntax error by dropping lines from the end of the file until the error disappears.
// It returns the number of the line that introduces the error.
func firstLineWith(file []byte, mistake string) int {
	lines := bytes.SplitAfter(bytes.TrimSuffix(file, []byte("\n")), []byte("\n"))
	n := len(lines)
	for ; n > 1; n-- {
		err := yaml.Unmarshal(bytes.Join(lines[:n-1], nil), new(yaml.Node))
		if err == nil || !strings.HasSuffix(err.Error(), mistake) {
			break
		}
	}
	return n
}

// lookAlikes are characters that editors, chat tools and web pages substitute for YAML punctuation. YAML treats
// them as ordinary text.
var lookAlikes = map[rune]string{
	'\u00a0': "a non-breaking space; replace it with a regular space", '\u2007': "a figure space (U+2007); replace it with a regular space",
	'\u202f': "a narrow non-breaking space; replace it with a regular space", '\u3000': "an ideographic space (U+3000); replace it with a regular space",
	'\u200b': "a zero-width space; remove it", '\ufeff': "a byte-order mark; remove it",
	'\u201c': `a curly quote; replace it with a straight quote (")`, '\u201d': `a curly quote; replace it with a straight quote (")`, '\u201e': `a low quotation mark; replace it with a straight quote (")`,
	'\u2018': "a curly quote; replace it with a straight quote (')", '\u2019': "a curly quote; replace it with a straight quote (')",
	'\u2013': "an en dash; replace it with a hyphen (-)", '\u2014': "an em dash; replace it with a hyphen (-)",
}

// Patterns for text that is special or reserved in YAML at the start of a line or value (YAML 1.2.2, sections
// 5.3 and 6.1).
var (
	fence    = regexp.MustCompile("^\\s*(```|~~~)")
	reserved = regexp.MustCompile("(?:^\\s*|[:,\\[{]\\s+|- )([@`%])")
	comment  = regexp.MustCompile(`(^|\s)#.*`)
)

// maxCharacters limits the number of reported characters. A few are enough to show a file-wide problem.
const maxCharacters = 5

// CharacterProblems reports invisible and look-alike characters in an invalid file. Checks that only explain
// syntax errors are skipped unless unreadable is true.
func CharacterProblems(file []byte, unreadable bool) problem.List {
	var problems problem.List
	if file = asUTF8(file); bytes.IndexByte(file, 0) >= 0 {
		problems.Add("", "the file contains NUL bytes, as in UTF-16 without a byte-order mark; save it with UTF-8 encoding")
		return problems
	}
	number := 0
	for line := range bytes.Lines(file) {
		number++
		if what := characterProblem(line, unreadable); what != "" {
			problems.Add("", "line %d contains %s", number, what)
		}
		if len(problems) == maxCharacters {
			break
		}
	}
	return problems
}

func characterProblem(line []byte, unreadable bool) string {
	for i := 0; i < len(line); {
		r, size := utf8.DecodeRune(line[i:])
		if r == utf8.RuneError && size == 1 {
			return fmt.Sprintf("an invalid UTF-8 byte (%#x); save the file with UTF-8 encoding", line[i])
		}
		i += size
	}
	text := comment.ReplaceAllString(string(line), "")
	for _, r := range text {
		if what, ok := lookAlikes[r]; ok {
			return what
		}
	}
	if !unreadable {
		return ""
	}
	if fence.MatchString(text) {
		return "a Markdown code fence; remove it"
	}
	if indent := text[:len(text)-len(strings.TrimLeft(text, " \t"))]; strings.Contains(indent, "\t") {
		return "a tab in its indentation; indent with spaces"
	}
	if found := reserved.FindStringSubmatch(text); found != nil {
		return fmt.Sprintf("a value that starts with the reserved character %s; quote the value", found[1])
	}
	return ""
}

// Conflicts reports the line ranges of unresolved Git merge conflicts.
func Conflicts(file []byte) (problems problem.List) {
	number, begins := 0, 0
	for line := range bytes.Lines(asUTF8(file)) {
		number++
		switch {
		case bytes.HasPrefix(line, []byte("<<<<<<< ")):
			begins = number
		case bytes.HasPrefix(line, []byte(">>>>>>> ")) && begins > 0:
			problems.Add("", "unresolved merge conflict on lines %d to %d; resolve it and remove the <<<<<<<, ======= and >>>>>>> markers", begins, number)
			begins = 0
		}
	}
	return problems
}
