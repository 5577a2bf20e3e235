package properties

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"

	"golang.org/x/text/encoding/charmap"
)

// Parse parses a properties file the way java.util.Properties does: the last value of a duplicate key wins, a
// trailing backslash continues the line, and \uXXXX escapes are decoded. Errors include the line number.
//
// It decodes the file as ISO 8859-1, as Kafka, its tools and ZooKeeper do: a UTF-8 "ü" is two characters to them.
func Parse(file string) (map[string]string, error) {
	text, _ := charmap.ISO8859_1.NewDecoder().String(file) // every byte is a character
	return ParseUTF8(text)
}

// ParseUTF8 is like [Parse], for the files that Spark and Kafka's FileConfigProvider read.
func ParseUTF8(text string) (map[string]string, error) {
	settings := map[string]string{}
	for number, line := range logicalLines(text) {
		key, value := cutKey(line)
		var err error
		if key, err = unescape(key); err == nil {
			value, err = unescape(value)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		settings[key] = value
	}
	return settings, nil
}

// LineOf returns the number of the last line that sets key, or 0 if there is none.
func LineOf(text, key string) (found int) {
	for number, line := range logicalLines(text) {
		name, _ := cutKey(line)
		if name, err := unescape(name); err == nil && name == key {
			found = number
		}
	}
	return found
}

// whitespace holds the characters that Properties.load treats as whitespace within a line.
const whitespace = " \t\f"

// logicalLines yields each logical line with its starting line number. It joins continuation lines and skips
// comments.
func logicalLines(text string) func(yield func(int, string) bool) {
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	return func(yield func(int, string) bool) {
		var joined strings.Builder
		first, number, open := 0, 0, false
		for line := range strings.SplitSeq(text, "\n") {
			number++
			line = strings.TrimLeft(line, whitespace)
			if !open {
				if line == "" || line[0] == '#' || line[0] == '!' {
					continue
				}
				first = number
			}
			if open = endsInBackslash(line); open {
				joined.WriteString(line[:len(line)-1])
				continue
			}
			joined.WriteString(line)
			if !yield(first, joined.String()) {
				return
			}
			joined.Reset()
		}
		if open {
			yield(first, joined.String())
		}
	}
}

func endsInBackslash(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// cutKey splits a line at the first unescaped whitespace, '=' or ':', and strips the separator and the
// whitespace around it.
func cutKey(line string) (key, value string) {
	end := len(line)
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++
		} else if strings.IndexByte(whitespace+"=:", line[i]) >= 0 {
			end = i
			break
		}
	}
	value = strings.TrimLeft(line[end:], whitespace)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], whitespace)
	}
	return line[:end], value
}

// unescape is the inverse of escape. It drops the backslash from unknown escape sequences.
func unescape(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}
	var b strings.Builder
	var units []uint16 // pending \u code units, which may form surrogate pairs
	flush := func() {
		b.WriteString(string(utf16.Decode(units)))
		units = nil
	}
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' || i+1 == len(s) {
			flush()
			if s[i] != '\\' {
				b.WriteByte(s[i])
			}
			continue
		}
		i++
		if s[i] != 'u' {
			flush()
			b.WriteByte(control(s[i]))
			continue
		}
		if i+5 > len(s) {
			return "", fmt.Errorf("incomplete Unicode escape %q: expected four hexadecimal digits", s[i-1:])
		}
		n, err := strconv.ParseUint(s[i+1:i+5], 16, 16)
		if err != nil {
			return "", fmt.Errorf("invalid Unicode escape %q", s[i-1:i+5])
		}
		units = append(units, uint16(n))
		i += 4
	}
	flush()
	return b.String(), nil
}

func control(c byte) byte {
	switch c {
	case 'n':
		return '\n'
	case 't':
		return '\t'
	case 'r':
		return '\r'
	case 'f':
		return '\f'
	}
	return c
}
