package systemd

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// CommandLine quotes a command and its arguments for ExecStart= so that the program receives them verbatim.
// systemd interprets quotes, backslashes, % specifiers and $ variables in that setting; see systemd.service(5).
func CommandLine(command []string) string {
	words := make([]string, len(command))
	for i, arg := range command {
		// systemd does not expand variables in the executable's path, so $ is not doubled there.
		if i > 0 {
			arg = strings.ReplaceAll(arg, "$", "$$")
		}
		words[i] = word(arg)
	}
	return strings.Join(words, " ")
}

// Representable reports whether s can be used as an argument or a variable value. It must be valid UTF-8, which
// systemd requires in unit files, and must not contain a NUL byte.
func Representable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsRune(s, 0)
}

// word quotes s only if necessary, to keep unit files readable.
func word(s string) string {
	if s != "" && strings.IndexFunc(s, special) < 0 {
		return s
	}
	return quote(s)
}

func special(r rune) bool {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		return false
	}
	return !strings.ContainsRune("-_./:=@+,", r)
}

// quote returns s as a single double-quoted word.
func quote(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b.WriteRune('\\')
			b.WriteRune(r)
		case r == '%':
			b.WriteString("%%")
		case r < 0x20 || r == 0x7f:
			fmt.Fprintf(&b, `\x%02x`, r)
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// line sanitizes free text for a single-line setting, in which % would start a specifier and a trailing
// backslash would continue the line.
func line(s string) string {
	s = strings.Map(func(r rune) rune {
		if r < 0x20 || r == 0x7f || r == '\\' {
			return ' '
		}
		return r
	}, s)
	return strings.ReplaceAll(strings.TrimSpace(s), "%", "%%")
}

// seconds formats d as a systemd.time(7) time span.
func seconds(d time.Duration) string { return fmt.Sprintf("%gs", d.Seconds()) }

// text builds the content of a unit file.
type text struct{ strings.Builder }

func (t *text) section(name string) {
	if t.Len() > 0 {
		t.WriteByte('\n')
	}
	fmt.Fprintf(t, "[%s]\n", name)
}

func (t *text) comment(line string) { fmt.Fprintf(t, "# %s\n", line) }

func (t *text) set(key, value string) { t.WriteString(key + "=" + value + "\n") }

// words writes a list-valued setting. It writes nothing if the list is empty.
func (t *text) words(key string, list []string) {
	if len(list) == 0 {
		return
	}
	quoted := make([]string, len(list))
	for i, w := range list {
		quoted[i] = word(w)
	}
	t.set(key, strings.Join(quoted, " "))
}
