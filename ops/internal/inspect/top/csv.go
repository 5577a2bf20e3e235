package top

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"weir/jobs/popularity/web"
)

// WriteCSV writes a ranking as CSV, with unrounded numbers. Visitors choose the page IDs, so these are made harmless to
// a spreadsheet and to a terminal. Package csv cannot force the quotes, without which a spreadsheet may split a cell at
// a semicolon.
func WriteCSV(w io.Writer, top web.Top) error {
	var out strings.Builder
	out.WriteString("rank,page,popularity,clicks,stay,likes\n")
	for i, p := range top.Pages {
		fmt.Fprintf(&out, "%d,%s", i+1, textCell(p.Page))
		for _, number := range []string{p.Popularity, p.Clicks, p.Stay, p.Likes} {
			out.WriteString("," + numberCell(number))
		}
		out.WriteString("\n")
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// textCell quotes text, escapes its control characters, and puts an apostrophe before a formula.
func textCell(text string) string {
	var cell strings.Builder
	if strings.IndexAny(text, "=+-@") == 0 {
		cell.WriteString("'")
	}
	for _, r := range text {
		switch {
		case r == '"':
			cell.WriteString(`""`)
		case unicode.IsControl(r):
			fmt.Fprintf(&cell, `\u%04x`, r)
		default:
			cell.WriteRune(r)
		}
	}
	return `"` + cell.String() + `"`
}

// decimalForm also matches the empty contributions of a ranking that an older version has published.
var decimalForm = regexp.MustCompile(`^(-?[0-9]+(\.[0-9]+)?)?$`)

// numberCell returns a decimal unchanged. Anything else that a machine has sent is treated as text.
func numberCell(number string) string {
	if decimalForm.MatchString(number) {
		return number
	}
	return textCell(number)
}
