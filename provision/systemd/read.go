package systemd

import (
	"fmt"
	"strconv"
	"strings"
)

// Read returns who runs what, and with which variables, by a unit file that
// [Service.String] has written: User, Command, Environment and Peers. What else is in the
// file is not read, nor are forms that systemd knows and String does not write.
func Read(text string) (Service, error) {
	var s Service
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), "=")
		switch key {
		case "User":
			s.User = value
		case "ExecStart":
			words, err := split(value)
			if err != nil {
				return s, fmt.Errorf("read ExecStart: %w", err)
			}
			for i := 1; i < len(words); i++ {
				words[i] = strings.ReplaceAll(words[i], "$$", "$")
			}
			s.Command = words
		case PeersKey:
			peers := strings.Fields(value)
			s.Peers = peers[min(1, len(peers)):] // the first is the machine itself
		case "Environment":
			words, err := split(value)
			if err != nil {
				return s, fmt.Errorf("read Environment: %w", err)
			}
			for _, w := range words {
				name, value, _ := strings.Cut(w, "=")
				s.Environment = append(s.Environment, Variable{name, value})
			}
		}
	}
	return s, nil
}

// Variable is the value of a variable; empty where there is none.
func (s Service) Variable(name string) string {
	for _, v := range s.Environment {
		if v.Name == name {
			return v.Value
		}
	}
	return ""
}

// JVMSettings returns the heap and the options that [JVMVariables] were made with.
func (s Service) JVMSettings() (heap, options string) {
	_, heap, _ = strings.Cut(s.Variable(heapVariable), "-Xmx")
	_, properties, _ := strings.Cut(s.Variable(commonVariable), lastBuiltinOption)
	return heap, strings.TrimSpace(s.Variable(optionsVariable) + properties)
}

// split is the inverse of word, for a line of words.
func split(line string) ([]string, error) {
	var words []string
	for line = strings.TrimLeft(line, " "); line != ""; line = strings.TrimLeft(line, " ") {
		if line[0] != '"' {
			word, rest, _ := strings.Cut(line, " ")
			words, line = append(words, word), rest
			continue
		}
		word, rest, err := unquote(line[1:])
		if err != nil {
			return nil, err
		}
		words, line = append(words, word), rest
	}
	return words, nil
}

// unquote reads up to the quote that ends a word.
func unquote(text string) (word, rest string, err error) {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '"':
			return b.String(), text[i+1:], nil
		case c == '%' || c == '\\':
			i++
			if i == len(text) {
				return "", "", fmt.Errorf("%q ends within a word", text)
			}
			if c == '\\' && text[i] == 'x' {
				code, err := strconv.ParseUint(text[i+1:min(i+3, len(text))], 16, 8)
				if err != nil {
					return "", "", fmt.Errorf("%q holds no code of a character: %w", text, err)
				}
				b.WriteByte(byte(code))
				i += 2
				continue
			}
			b.WriteByte(text[i])
		default:
			b.WriteByte(c)
		}
	}
	return "", "", fmt.Errorf("%q has no quote at its end", text)
}
