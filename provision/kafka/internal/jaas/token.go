package jaas

import (
	"strings"
	"unicode/utf8"
)

// Token kinds. Any other token is a single character, which is its own kind; a quoted
// string has the kind of its quotation mark.
const (
	eof rune = -1 - iota
	word
	number
	// malformed replaces a byte that is not valid UTF-8.
	malformed
)

type token struct {
	kind rune
	text string // of a word or a quoted string; may be invalid UTF-8
	line int
}

func (t token) hasText() bool { return t.kind == word || t.kind == '"' || t.kind == '\'' }

// scanner splits text like the java.io.StreamTokenizer that both JAAS parsers use. It keeps
// that class's quirks, because they decide what a password is: a single slash starts a
// comment, a line break ends a quoted string, and a backslash starts a C escape.
type scanner struct {
	rest string
	line int
	// wordChars are the punctuation characters that can start a word.
	wordChars string
}

func (s *scanner) peek() rune {
	c, size := utf8.DecodeRuneInString(s.rest)
	switch {
	case size == 0:
		return eof
	case c == utf8.RuneError && size == 1:
		return malformed
	}
	return c
}

func (s *scanner) read() rune {
	c := s.peek()
	_, size := utf8.DecodeRuneInString(s.rest)
	s.rest = s.rest[size:]
	if c == '\n' {
		s.line++
	}
	return c
}

func (s *scanner) next() token {
	for {
		start, line := s.rest, s.line
		switch c := s.read(); {
		case c >= 0 && c <= ' ':
		case c == '/':
			s.skipComment()
		case c == '"' || c == '\'':
			return token{c, s.quoted(c), line}
		case isDigit(c) || c == '.' || c == '-':
			s.skipNumber(c == '.')
			return token{number, "", line}
		case s.isLetter(c):
			for c = s.peek(); s.isLetter(c) || isDigit(c) || c == '.' || c == '-'; c = s.peek() {
				s.read()
			}
			return token{word, start[:len(start)-len(s.rest)], line}
		default:
			return token{c, "", line}
		}
	}
}

func isDigit(c rune) bool { return c >= '0' && c <= '9' }

func (s *scanner) isLetter(c rune) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0xa0 || c == malformed || strings.ContainsRune(s.wordChars, c)
}

func (s *scanner) skipNumber(seenDot bool) {
	for c := s.peek(); isDigit(c) || c == '.' && !seenDot; c = s.peek() {
		seenDot = s.read() == '.' || seenDot
	}
}

func (s *scanner) atLineEnd() bool {
	c := s.peek()
	return c == '\n' || c == '\r' || c == eof
}

// skipComment skips the comment whose first slash was just read.
func (s *scanner) skipComment() {
	if s.read() != '*' { // Java discards this character even if it is a line break
		for !s.atLineEnd() {
			s.read()
		}
		return
	}
	for previous, c := rune(0), s.read(); c != eof && (previous != '*' || c != '/'); {
		previous, c = c, s.read()
	}
}

func (s *scanner) quoted(quote rune) string {
	var text []byte
	for !s.atLineEnd() {
		c := s.read()
		if c == quote {
			break
		}
		if c == '\\' {
			c = s.escape()
		}
		if c == malformed {
			text = append(text, 0xff)
		} else {
			text = utf8.AppendRune(text, c)
		}
	}
	return string(text)
}

// escape returns the character of the escape sequence whose backslash was just read.
func (s *scanner) escape() rune {
	c := s.read()
	if i := strings.IndexRune("abfnrtv", c); i >= 0 {
		return rune("\a\b\f\n\r\t\v"[i])
	}
	if c < '0' || c > '7' {
		return c
	}
	more := 1
	if c <= '3' { // at most \377
		more = 2
	}
	for c -= '0'; more > 0 && s.peek() >= '0' && s.peek() <= '7'; more-- {
		c = c<<3 + s.read() - '0'
	}
	return c
}
