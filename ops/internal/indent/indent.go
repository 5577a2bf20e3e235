// Package indent writes the JSON and YAML output of commands in a consistent format.
package indent

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// JSON writes v as indented JSON. It does not escape HTML, because the output is not meant for browsers and "<"
// is more readable than its escape sequence.
func JSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// jsonString matches a JSON string literal.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// MapStrings returns a copy of a JSON document with change applied to every string.
func MapStrings(of []byte, change func(string) string) []byte {
	return jsonString.ReplaceAllFunc(of, func(quoted []byte) []byte {
		var was string
		if json.Unmarshal(quoted, &was) != nil {
			return quoted
		}
		now := change(was)
		if now == was {
			return quoted
		}
		var out bytes.Buffer
		e := json.NewEncoder(&out)
		e.SetEscapeHTML(false)
		if e.Encode(now) != nil {
			return quoted
		}
		return bytes.TrimSpace(out.Bytes())
	})
}

// YAML writes v as YAML, with the same fields in the same order as its JSON encoding.
func YAML(w io.Writer, v any) error {
	var jsonString bytes.Buffer
	if err := JSON(&jsonString, v); err != nil {
		return err
	}
	json := control.ReplaceAllFunc(jsonString.Bytes(), func(c []byte) []byte { return fmt.Appendf(nil, `\u%04x`, []rune(string(c))[0]) })
	var node yaml.Node // JSON is valid YAML, and parsing it into a node preserves field order
	if err := yaml.Unmarshal(json, &node); err != nil {
		return err
	}
	block(&node)
	e := yaml.NewEncoder(w)
	e.SetIndent(2)
	if err := e.Encode(&node); err != nil {
		return err
	}
	return e.Close()
}

// control matches characters that JSON allows in strings but YAML requires to be escaped.
var control = regexp.MustCompile("[\u007f-\u009f\ufeff\ufffe\uffff]")

// special matches strings that the encoder leaves unquoted but YAML 1.1 parsers reject or misread: the merge
// and default value keys, and unusual spellings of dates and numbers. It also matches strings with a leading
// newline, whose next line would lose its indentation.
var special = regexp.MustCompile(`^(<<$|=$|\d{4}-\d|\.\d|0x|\n)`)

// block converts a node to block style, and removes quotes that no YAML version needs.
func block(n *yaml.Node) {
	n.Style = 0
	switch {
	case n.Tag == "!!str" && special.MatchString(n.Value):
		n.Style = yaml.DoubleQuotedStyle
	case n.Tag == "!!str":
		_ = n.Encode(n.Value) // quotes strings such as "no" and "0123"; encoding a string cannot fail
	case n.Tag == "!!float" && !strings.Contains(n.Value, "."):
		n.Value = strings.Replace(n.Value, "e", ".0e", 1) // YAML 1.1 parses 1e-7 as a string unless it has a decimal point
	}
	for _, c := range n.Content {
		block(c)
	}
}
