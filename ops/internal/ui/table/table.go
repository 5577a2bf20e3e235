// Package table writes aligned text tables. The output is plain in a pipe, and uses color and Unicode symbols
// on terminals that support them.
package table

import (
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"

	"weir/provision/message/phrase"
)

// Style describes the display capabilities of an output. The zero value is plain ASCII.
type Style struct {
	Color   bool
	Unicode bool
}

// StyleOf returns the style for w. It enables color on any terminal except a dumb one, unless NO_COLOR is set,
// and Unicode on a terminal with a UTF-8 locale.
func StyleOf(w io.Writer, getenv func(string) string) Style {
	f, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) || getenv("TERM") == "dumb" {
		return Style{}
	}
	locale := ""
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} { // same precedence as setlocale(3)
		if locale = getenv(name); locale != "" {
			break
		}
	}
	locale = strings.ToUpper(locale)
	return Style{
		Color:   getenv("NO_COLOR") == "",
		Unicode: strings.Contains(locale, "UTF-8") || strings.Contains(locale, "UTF8"),
	}
}

// Good colors text green if the style supports color.
func (s Style) Good(text string) string { return s.paint("32", text) }

// Bad colors text bold red if the style supports color.
func (s Style) Bad(text string) string { return s.paint("31;1", text) }

// Faint dims text if the style supports color.
func (s Style) Faint(text string) string { return s.paint("2", text) }

func (s Style) paint(code, text string) string {
	if !s.Color || text == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// Clean converts untrusted text to a single printable line, so that output from a machine cannot inject
// terminal escape sequences.
func Clean(text string) string {
	space := false
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case r == utf8.RuneError:
			r = '?'
		case unicode.IsSpace(r):
			r = ' '
		case !unicode.IsPrint(r):
			return -1
		}
		if r == ' ' && space {
			return -1
		}
		space = r == ' '
		return r
	}, text))
}

// Printable strips the line ending and replaces control characters in line. Unlike Clean, it preserves
// whitespace.
func Printable(line string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t' || unicode.IsPrint(r) && r != utf8.RuneError:
			return r
		case r == '\n' || r == '\r':
			return -1
		}
		return '?'
	}, line)
}

// Table holds rows of cells that are aligned in columns when written.
type Table struct {
	Style  Style
	Indent string
	rows   []row
}

type row struct {
	cells []string
	paint func(string) string
}

// Head adds a row of column names.
func (t *Table) Head(cells ...string) { t.add(t.Style.Faint, cells) }

// Row adds a row. Each cell is sanitized with Clean.
func (t *Table) Row(cells ...string) { t.add(nil, cells) }

// BadRow adds a row that is highlighted as a problem.
func (t *Table) BadRow(cells ...string) { t.add(t.Style.Bad, cells) }

func (t *Table) add(paint func(string) string, cells []string) {
	clean := make([]string, len(cells))
	for i, c := range cells {
		clean[i] = Clean(c)
	}
	t.rows = append(t.rows, row{clean, paint})
}

// WriteTo writes the rows with two spaces between columns and no trailing spaces.
func (t *Table) WriteTo(w io.Writer) (int64, error) {
	widths := t.widths()
	var out strings.Builder
	for _, r := range t.rows {
		var line strings.Builder
		for i, cell := range r.cells {
			line.WriteString(cell)
			if i < len(r.cells)-1 {
				line.WriteString(strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+2))
			}
		}
		text := strings.TrimRight(line.String(), " ")
		if r.paint != nil {
			text = r.paint(text)
		}
		out.WriteString(t.Indent + text + "\n")
	}
	n, err := io.WriteString(w, out.String())
	return int64(n), err
}

// widths returns the width of each column. The last cell of a short row is ignored, because it spans the
// remaining columns.
func (t *Table) widths() []int {
	var widths []int
	columns := 0
	for _, r := range t.rows {
		columns = max(columns, len(r.cells))
	}
	for _, r := range t.rows {
		for i, cell := range r.cells {
			if i == len(r.cells)-1 && len(r.cells) < columns {
				continue
			}
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	return widths
}

// Bytes formats a size in binary units, such as "512 MiB" or "3.2 GiB".
func Bytes(n int64) string { return phrase.Bytes(n) }

// Seconds formats a duration in seconds, such as "0.4 s" or "12 min".
func Seconds(s float64) string { return phrase.Seconds(s) }
