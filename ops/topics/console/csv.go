package console

import (
	"bufio"
	"bytes"
	"encoding/csv"
)

// csv says that keys and values are separated as in CSV, where they can be in quotes. Text with another
// separator has none.
func (f Format) csv() bool { return f.Key && (f.Separator == "," || f.Separator == ";") }

func (f Format) reader(text []byte) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma = rune(f.Separator[0])
	return r
}

// cut returns the key and the value of a line. What is no cell of CSV is taken as it is written, as the
// value in 42,{"status":"paid"}.
func (f Format) cut(text []byte) (key, value []byte, found bool) {
	key, value, found = bytes.Cut(text, []byte(f.Separator))
	if !f.csv() {
		return key, value, found
	}
	if startsWithQuote(text) {
		r := f.reader(text)
		r.LazyQuotes = true // in the value
		if cells, err := r.Read(); err == nil && len(cells) > 1 {
			line, column := r.FieldPos(1)
			at := column - 1
			for rest := text; line > 1; line-- {
				next := bytes.IndexByte(rest, '\n') + 1
				at, rest = at+next, rest[next:]
			}
			key, value = text[:at-1], text[at:]
		}
	}
	return f.unquoted(key), f.unquoted(value), found
}

// unquoted returns what a cell in quotes holds, and any other text as it is.
func (f Format) unquoted(text []byte) []byte {
	if !startsWithQuote(text) {
		return text
	}
	if cells, err := f.reader(text).Read(); err == nil && len(cells) == 1 {
		return []byte(cells[0])
	}
	return text
}

// quotes says that a record needs quotes in CSV, to be read back as it is.
func (f Format) needsQuotes(key, value []byte) bool {
	return f.csv() && (bytes.Contains(key, []byte(f.Separator)) || startsWithQuote(key) || startsWithQuote(value) || bytes.ContainsAny(key, "\r\n") || bytes.ContainsAny(value, "\r\n"))
}

// opens says that a cell begins with a quote.
func startsWithQuote(cell []byte) bool { return bytes.HasPrefix(cell, []byte(`"`)) }

// row returns a record as a line of CSV.
func (f Format) row(key, value []byte) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	w.Comma = rune(f.Separator[0])
	_ = w.Write([]string{string(key), string(value)}) // a buffer takes everything
	w.Flush()
	return out.Bytes()
}

// rowLimit bounds a record of several lines, in bytes. Beyond it, the first line is taken alone.
const rowLimit = 1 << 20

// split cuts input into records, for a bufio.Scanner: a line each, or several lines for an object as rpk
// and jq print it, and for a row of CSV with a line break in a cell.
func (f Format) split(data []byte, atEOF bool) (int, []byte, error) {
	first, line, err := bufio.ScanLines(data, atEOF)
	if first == 0 || err != nil || !f.startsMultiline(line) {
		return first, line, err
	}
	quotes := bytes.Count(line, []byte(`"`))
	for end := first; end < rowLimit; {
		more, next, err := bufio.ScanLines(data[end:], atEOF)
		if err != nil || more == 0 && !atEOF {
			return 0, nil, err
		}
		if more == 0 {
			break
		}
		whole := data[:end+len(next)]
		end += more
		quotes += bytes.Count(next, []byte(`"`))
		switch {
		case f.JSON && bytes.HasPrefix(next, []byte("}")):
			return end, whole, nil
		case !f.JSON && quotes%2 == 0:
			if cells, err := f.reader(whole).Read(); err == nil && len(cells) > 1 {
				return end, whole, nil
			}
			return first, line, nil
		}
	}
	return first, line, nil
}

// begins says that a line can be the first of a record with several.
func (f Format) startsMultiline(line []byte) bool {
	if f.JSON {
		return string(bytes.TrimSpace(line)) == "{"
	}
	_, value, _ := bytes.Cut(line, []byte(f.Separator))
	return f.csv() && (startsWithQuote(line) || startsWithQuote(value)) && bytes.Count(line, []byte(`"`))%2 == 1
}
