package console

import (
	"bufio"
	"bytes"
	"encoding/csv"
)

// csv reports whether keys and values follow CSV quoting rules. Quotes have no special meaning with other
// separators.
func (f Format) csv() bool { return f.Key && (f.Separator == "," || f.Separator == ";") }

func (f Format) reader(text []byte) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma = rune(f.Separator[0])
	return r
}

// cut splits a line into key and value. Text that is not a valid CSV field is taken literally, like the value
// in 42,{"status":"paid"}.
func (f Format) cut(text []byte) (key, value []byte, found bool) {
	key, value, found = bytes.Cut(text, []byte(f.Separator))
	if !f.csv() {
		return key, value, found
	}
	if startsWithQuote(text) {
		r := f.reader(text)
		r.LazyQuotes = true // allow bare quotes in the value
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

// unquoted returns the content of a quoted CSV field. Any other text is returned unchanged.
func (f Format) unquoted(text []byte) []byte {
	if !startsWithQuote(text) {
		return text
	}
	if cells, err := f.reader(text).Read(); err == nil && len(cells) == 1 {
		return []byte(cells[0])
	}
	return text
}

// needsQuotes reports whether a record must be quoted to round-trip through CSV.
func (f Format) needsQuotes(key, value []byte) bool {
	return f.csv() && (bytes.Contains(key, []byte(f.Separator)) || startsWithQuote(key) || startsWithQuote(value) || bytes.ContainsAny(key, "\r\n") || bytes.ContainsAny(value, "\r\n"))
}

// startsWithQuote reports whether a field starts with a double quote.
func startsWithQuote(cell []byte) bool { return bytes.HasPrefix(cell, []byte(`"`)) }

// row formats a record as a CSV row.
func (f Format) row(key, value []byte) []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	w.Comma = rune(f.Separator[0])
	_ = w.Write([]string{string(key), string(value)}) // writing to a buffer cannot fail
	w.Flush()
	return out.Bytes()
}

// rowLimit is the maximum size of a multi-line record in bytes. Beyond it, the first line is treated as a
// record on its own.
const rowLimit = 1 << 20

// split is a bufio.SplitFunc that yields one record at a time. A record is normally one line, but spans several
// for a JSON object that rpk or jq pretty-printed, or for a CSV row with a newline in a field.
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

// startsMultiline reports whether line may be the first line of a multi-line record.
func (f Format) startsMultiline(line []byte) bool {
	if f.JSON {
		return string(bytes.TrimSpace(line)) == "{"
	}
	_, value, _ := bytes.Cut(line, []byte(f.Separator))
	return f.csv() && (startsWithQuote(line) || startsWithQuote(value)) && bytes.Count(line, []byte(`"`))%2 == 1
}
