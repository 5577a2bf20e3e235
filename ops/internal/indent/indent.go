// Package indent writes the output of commands for programs, in one form.
package indent

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"gopkg.in/yaml.v3"
)

// JSON writes v as one JSON value over several lines, its texts as they are: no
// browser reads them, and "<" is easier on people than its code.
func JSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// text matches a text in JSON.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// Texts returns JSON with each of its texts changed.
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

// YAML writes v with the fields that JSON would have, in their order.
func YAML(w io.Writer, v any) error {
	var jsonString bytes.Buffer
	if err := JSON(&jsonString, v); err != nil {
		return err
	}
	json := control.ReplaceAllFunc(jsonString.Bytes(), func(c []byte) []byte { return fmt.Appendf(nil, `\u%04x`, []rune(string(c))[0]) })
	var node yaml.Node // JSON is YAML: read so, fields keep their order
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

// control matches characters that JSON allows in a text, and YAML only as their numbers.
var control = regexp.MustCompile("[\u007f-\u009f\ufeff\ufffe\uffff]")

// special matches texts that the encoder writes without quotes, and that readers of YAML 1.1 refuse or
// read as something else: the keys for a merge and for a default, and dates and numbers in other
// spellings. It also matches texts that begin with a line break, whose next line would lose its indentation.
var special = regexp.MustCompile(`^(<<$|=$|\d{4}-\d|\.\d|0x|\n)`)

// block takes braces and quotes away where no version of YAML needs them.
func block(n *yaml.Node) {
	n.Style = 0
	switch {
	case n.Tag == "!!str" && special.MatchString(n.Value):
		n.Style = yaml.DoubleQuotedStyle
	case n.Tag == "!!str":
		_ = n.Encode(n.Value) // in quotes where the text is "no" or "0123"; texts always encode
	case n.Tag == "!!float" && !strings.Contains(n.Value, "."):
		n.Value = strings.Replace(n.Value, "e", ".0e", 1) // without a point, 1e-7 is a text to YAML 1.1
	}
	for _, c := range n.Content {
		block(c)
	}
}
