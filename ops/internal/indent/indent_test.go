package indent

import (
	"strings"
	"testing"
)

func TestYAML_PreservesJSONFieldOrder(t *testing.T) {
	v := struct {
		Zebra string            `json:"zebra"`
		Ape   []int             `json:"ape"`
		Text  string            `json:"text"`
		Of    map[string]string `json:"of"`
	}{"true", []int{1, 2}, "007", map[string]string{"k": "<v>"}}
	var out strings.Builder
	if err := YAML(&out, v); err != nil {
		t.Fatal(err)
	}
	const want = "zebra: \"true\"\nape:\n  - 1\n  - 2\ntext: \"007\"\nof:\n  k: <v>\n"
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", out.String(), want)
	}
}

// YAML 1.1 parsers, such as Python's, read no as false and 12:30 as 750, and fail on a bare =.
func TestYAML_QuotesAmbiguousStrings(t *testing.T) {
	for text, want := range map[string]string{
		"no": `"no"`, "Y": `"Y"`, "off": `"off"`, "True": `"True"`, "~": `"~"`, "null": `"null"`, "": `""`,
		"0123": `"0123"`, "1e3": `"1e3"`, "1_000": `"1_000"`, "0x1F": `"0x1F"`, "12:30": `"12:30"`, ".inf": `".inf"`,
		"2026-01-02": `"2026-01-02"`, "2026-13-45": `"2026-13-45"`, "2026-01-02 10:00:00 +1": `"2026-01-02 10:00:00 +1"`,
		".5_": `".5_"`, "0x_": `"0x_"`, "\x7f": `"\x7F"`, "=": `"="`, "<<": `"<<"`, "orders": "orders", "172.30.77.11": "172.30.77.11", "3.9.2": "3.9.2", "a b": "a b",
	} {
		var b strings.Builder
		if err := YAML(&b, map[string]string{text: text}); err != nil {
			t.Fatal(err)
		}
		if got := b.String(); got != want+": "+want+"\n" {
			t.Errorf("%q: got %q, want %s as key and value", text, got, want)
		}
	}
	var b strings.Builder
	if err := YAML(&b, []float64{1e-7, 0.5, 3}); err != nil || b.String() != "- 1.0e-7\n- 0.5\n- 3\n" {
		t.Errorf("got %q, %v; want numbers with a point", b.String(), err)
	}
}
