// Package jaas reads and writes JAAS login configurations the way a Kafka server does. It follows Java's
// sun.security.provider.ConfigFile for files, and Kafka's JaasConfig for sasl.jaas.config. The tests compare it
// with both.
//
// Errors never contain option values, because these are usually passwords.
package jaas

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Module is one login module with its options.
type Module struct {
	Class string
	// Flag is required, requisite, sufficient or optional.
	Flag    string
	Options map[string]string
}

// File holds the sections of a JAAS file by name. System properties are not expanded.
type File map[string][]Module

var flags = []string{"required", "requisite", "sufficient", "optional"}

// ParseFile parses a JAAS file.
func ParseFile(text string) (File, error) {
	p := newParser(text, "$_*")
	p.inFile = true
	file := File{}
	for p.err == nil && p.token.kind != eof {
		name := p.advance()
		if _, duplicate := file[name.text]; duplicate {
			return nil, fmt.Errorf("line %d: duplicate section", name.line)
		}
		p.expect('{')
		var modules []Module
		for p.err == nil && p.token.kind != '}' {
			modules = append(modules, p.module())
		}
		p.expect('}')
		p.expect(';')
		file[name.text] = modules
	}
	if p.err != nil {
		return nil, p.err
	}
	return file, nil
}

// ParseSetting parses a value of sasl.jaas.config, which holds exactly one module. Kafka does
// not expand system properties in it.
func ParseSetting(text string) (Module, error) {
	p := newParser(text, "$_")
	m := p.module()
	if p.token.kind != eof {
		p.fail("only one login module")
	}
	if p.err != nil {
		return Module{}, p.err
	}
	return m, nil
}

type parser struct {
	scanner
	token  token
	inFile bool
	err    error // the first one
}

func newParser(text, wordChars string) *parser {
	p := &parser{scanner: scanner{rest: text, line: 1, wordChars: wordChars}}
	p.advance()
	return p
}

// advance returns the current token and moves to the next one.
func (p *parser) advance() token {
	t := p.token
	p.token = p.next()
	return t
}

func (p *parser) fail(expected string) {
	switch {
	case p.err != nil:
	case p.inFile:
		p.err = fmt.Errorf("line %d: expected %s", p.token.line, expected)
	default: // only the caller knows the line of a setting
		p.err = fmt.Errorf("expected %s", expected)
	}
}

func (p *parser) expect(kind rune) {
	if p.token.kind != kind {
		p.fail(fmt.Sprintf("%q", kind))
	}
	p.advance()
}

// text returns a word or a quoted string. Only Kafka's parser accepts single quotes.
func (p *parser) text(expected string) string {
	if !p.token.hasText() || p.inFile && p.token.kind == '\'' {
		p.fail(expected)
	}
	return p.advance().text
}

func (p *parser) module() Module {
	if p.token.text == "" {
		p.fail("a login module class")
	}
	m := Module{Class: p.text("a login module class"), Options: map[string]string{}}
	const flag = "required, requisite, sufficient or optional"
	if !slices.Contains(flags, strings.ToLower(p.token.text)) {
		p.fail(flag)
	}
	m.Flag = strings.ToLower(p.text(flag))
	for p.err == nil && p.token.kind != ';' {
		var name string
		if p.inFile || p.token.kind == eof {
			name = p.text("an option name or ';'")
		} else {
			name = p.advance().text // Kafka accepts any token
		}
		p.expect('=')
		m.Options[name] = p.text("an option value in double quotes")
	}
	p.expect(';')
	return m
}

// String returns the module as a value of sasl.jaas.config. The options are in a fixed order,
// so that equivalent files on different machines give the same value.
func (m Module) String() string {
	text := quoteName(m.Class) + " " + m.Flag
	names := slices.Sorted(maps.Keys(m.Options))
	slices.SortStableFunc(names, func(a, b string) int { return rank(a) - rank(b) })
	for _, name := range names {
		text += " " + quoteName(name) + "=" + quote(m.Options[name])
	}
	return text + ";"
}

// credentialOptions are the options with which a server authenticates to other servers.
var credentialOptions = []string{"username", "password"}

func rank(option string) int {
	if i := slices.Index(credentialOptions, option); i >= 0 {
		return i
	}
	return len(credentialOptions)
}

var (
	bareName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]*$`)
	escapes  = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
)

func quote(text string) string { return `"` + escapes.Replace(text) + `"` }

func quoteName(name string) string {
	if bareName.MatchString(name) {
		return name
	}
	return quote(name)
}
