package group

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"weir/ops/internal/drive/newfile"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// maxFileBytes allows for more than 100,000 partitions.
const maxFileBytes = 16 << 20

// ReadOffsets reads a group's offsets in the CSV format of kafka-consumer-groups.sh: topic,partition,offset on each line, or
// group,topic,partition,offset if the file has several groups. It accepts a header, and the separators and encodings of
// spreadsheets. The warning names the groups whose lines it has skipped, because one of them may be a misspelling.
func ReadOffsets(file io.Reader, group string) (_ map[rawrequest.Partition]int64, warning string, _ error) {
	text, err := io.ReadAll(io.LimitReader(transform.NewReader(file, unicode.BOMOverride(transform.Nop)), maxFileBytes+1))
	switch {
	case err != nil:
		return nil, "", err
	case len(text) > maxFileBytes:
		return nil, "", fmt.Errorf("the file is larger than %d MiB", maxFileBytes>>20)
	case bytes.IndexByte(text, 0) >= 0:
		return nil, "", errors.New("the file contains NUL bytes; save it as CSV with UTF-8 encoding")
	}
	text = []byte(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)))
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.FieldsPerRecord = separator(text), -1
	r.TrimLeadingSpace = r.Comma != '\t'
	offsets, columns := map[rawrequest.Partition]int64{}, 0
	var others []string
	for {
		cells, err := r.Read()
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, "", err
		}
		if cells = trimCells(cells); len(cells) == 0 {
			continue
		}
		first := columns == 0
		if first {
			columns = len(cells)
		}
		line, _ := r.FieldPos(0)
		if len(cells) != columns || columns < 3 || columns > 4 {
			return nil, "", fmt.Errorf("line %d: expected topic,partition,offset on every line, or group,topic,partition,offset", line)
		}
		if first && strings.EqualFold(strings.Join(cells[columns-3:], ","), "topic,partition,offset") {
			continue
		}
		if err := addOffset(offsets, cells, group); err != nil {
			return nil, "", fmt.Errorf("line %d: %w", line, err)
		}
		if columns == 4 && cells[0] != group {
			others = append(others, remote.QuoteText(remote.Plain(cells[0])))
		}
	}
	if len(others) > 0 {
		warning = fmt.Sprintf("skipped %s of other groups: %s", phrase.Count(len(others), "line"), phrase.List(slices.Compact(slices.Sorted(slices.Values(others)))))
	}
	if len(offsets) == 0 {
		return nil, warning, fmt.Errorf("the file has no offsets for group %s", group)
	}
	return offsets, warning, nil
}

// separator returns the last separator on the first line, because only the first cell can contain another one.
func separator(text []byte) rune {
	line, _, _ := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
	if i := bytes.LastIndexAny(bytes.TrimSpace(line), ",;\t"); i >= 0 {
		return rune(line[i])
	}
	return ','
}

// trimCells removes the spaces around cells, and the empty cells at the end.
func trimCells(cells []string) []string {
	end := 0
	for i := range cells {
		if cells[i] = strings.TrimSpace(cells[i]); cells[i] != "" {
			end = i + 1
		}
	}
	return cells[:end]
}

func addOffset(offsets map[rawrequest.Partition]int64, cells []string, group string) error {
	last := len(cells) - 1
	id, err := strconv.ParseUint(cells[last-1], 10, 31)
	if err != nil {
		return fmt.Errorf("invalid partition %.40q: expected only digits", cells[last-1])
	}
	offset, err := strconv.ParseUint(cells[last], 10, 63)
	if err != nil {
		return fmt.Errorf("invalid offset %.40q: expected only digits", cells[last])
	}
	if len(cells) == 4 && cells[0] != group {
		return nil
	}
	p := rawrequest.Partition{Topic: cells[last-2], ID: int32(id)}
	if other, found := offsets[p]; found && other != int64(offset) {
		return fmt.Errorf("partition %.260q already has offset %d", p, other)
	}
	offsets[p] = int64(offset)
	return nil
}

// CheckSave returns an error unless the selected partitions exist, and one of them has a committed offset.
func (d Description) CheckSave(s Selection) error {
	if err := d.check(s); err != nil || len(d.committed(s)) > 0 {
		return err
	}
	return fmt.Errorf("group %s has no committed offsets to save in the selected partitions", d.Name)
}

// Save writes the committed offsets of the selected partitions to a new file for [ReadOffsets], and returns their number.
func (d Description) Save(path string, s Selection) (saved int, err error) {
	if err := d.CheckSave(s); err != nil {
		return 0, err
	}
	var text []byte
	for _, p := range d.committed(s) {
		text, saved = fmt.Appendf(text, "%s,%d,%d\n", p.Topic, p.ID, p.Committed), saved+1 // topic names need no quotes
	}
	return saved, newfile.Write(path, text, 0o644)
}
