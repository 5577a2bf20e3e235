package console

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/IBM/sarama"

	"weir/ops/internal/date"
	"weir/provision/problem"
)

// inputRecord is a JSON record to produce. It accepts the format of line and the output of kcat -J and rpk
// topic consume.
type inputRecord struct {
	Partition *int32     `json:"partition"`
	Time      *timestamp `json:"time"`
	Timestamp *timestamp `json:"timestamp"`
	TS        *timestamp `json:"ts"` // used by kcat
	Key       content    `json:"key"`
	KeyBytes  []byte     `json:"keyBase64"`
	Value     content    `json:"value"`
	ValBytes  []byte     `json:"valueBase64"`
	Payload   content    `json:"payload"` // used by kcat
	Headers   headers    `json:"headers"`
	// These fields are accepted but ignored, because a new record gets them from the target topic.
	Topic  json.RawMessage `json:"topic"`
	Offset json.RawMessage `json:"offset"`
	TSType json.RawMessage `json:"tstype"`
	Broker json.RawMessage `json:"broker"`
}

// fields lists the record fields that error messages suggest.
var fields = []string{"key", "value", "headers", "partition", "time", "keyBase64", "valueBase64"}

// content is a key or value. A JSON string is decoded, and any other JSON value is kept as compact JSON.
type content struct {
	present bool // true even for an explicit null, which has no bytes
	bytes   []byte
}

// UnmarshalJSON accepts any JSON value.
func (c *content) UnmarshalJSON(text []byte) error {
	c.present = true
	var plain *string
	if json.Unmarshal(text, &plain) == nil {
		if plain != nil {
			c.bytes = []byte(*plain)
		}
		return nil
	}
	var compact bytes.Buffer
	err := json.Compact(&compact, text)
	c.bytes = compact.Bytes()
	return err
}

// or returns the content's bytes, or other if they are nil.
func (c content) or(other []byte) []byte {
	if c.bytes != nil {
		return c.bytes
	}
	return other
}

// timestamp is an ISO 8601 time with its UTC offset, or milliseconds since 1970.
type timestamp struct{ time.Time }

// UnmarshalJSON accepts either format.
func (m *timestamp) UnmarshalJSON(text []byte) error {
	if n, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 64); err == nil {
		m.Time = time.UnixMilli(n)
		return nil
	}
	var quoted string
	_ = json.Unmarshal(text, &quoted) // other JSON leaves it empty, which is not a time
	var ok bool
	if m.Time, ok = date.ParseWithOffset(quoted); !ok {
		return fmt.Errorf(`invalid timestamp %s: expected a time such as "2026-01-02T15:04:05Z" or milliseconds since the Unix epoch`, short(text))
	}
	return nil
}

// headers is a list of header objects, or a flat list of alternating names and values as printed by kcat.
type headers []sarama.RecordHeader

// UnmarshalJSON accepts either format.
func (h *headers) UnmarshalJSON(text []byte) error {
	var pairs []*string
	if json.Unmarshal(text, &pairs) == nil && len(pairs)%2 == 0 {
		for ; len(pairs) > 0; pairs = pairs[2:] {
			if pairs[0] == nil {
				pairs[0] = new(string)
			}
			one := sarama.RecordHeader{Key: []byte(*pairs[0])}
			if pairs[1] != nil {
				one.Value = []byte(*pairs[1])
			}
			*h = append(*h, one)
		}
		return nil
	}
	var all []struct {
		Key      string  `json:"key"`
		Value    content `json:"value"`
		ValBytes []byte  `json:"valueBase64"`
	}
	if decodeStrict(text, &all) != nil {
		return fmt.Errorf(`invalid headers %s: expected a list such as [{"key": "name", "value": "text"}]`, short(text))
	}
	for _, one := range all {
		*h = append(*h, sarama.RecordHeader{Key: []byte(one.Key), Value: one.Value.or(one.ValBytes)})
	}
	return nil
}

// decodeStrict decodes exactly one JSON value and rejects unknown fields.
func decodeStrict(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errSeveral
	}
	return nil
}

var errSeveral = errors.New("expected one JSON value per line, got several")

// latest is the latest timestamp that sarama can write, because it converts times to int64 nanoseconds.
var latest = time.Unix(0, math.MaxInt64)

func parseJSON(text []byte, m *sarama.ProducerMessage) error {
	if !utf8.Valid(text) { // the decoder would silently replace invalid bytes
		return fmt.Errorf("%q is not valid UTF-8; use keyBase64 or valueBase64 for binary data", short(text))
	}
	var l inputRecord
	if err := decodeStrict(text, &l); err != nil {
		return invalidRecord(text, err)
	}
	if !l.Value.present && !l.Payload.present && l.ValBytes == nil {
		return fmt.Errorf(`record %q has no value field; to write a tombstone that deletes the key, use "value": null`, short(text))
	}
	if key := l.Key.or(l.KeyBytes); key != nil {
		m.Key = sarama.ByteEncoder(key)
	}
	if value := l.Value.or(l.Payload.or(l.ValBytes)); value != nil {
		m.Value = sarama.ByteEncoder(value)
	}
	if l.Partition != nil {
		m.Partition = *l.Partition
	}
	for _, at := range []*timestamp{l.Time, l.TS, l.Timestamp} {
		if at != nil {
			m.Timestamp = at.Time
		}
	}
	if m.Timestamp.After(latest) {
		return fmt.Errorf("timestamps after %s are not supported; omit the timestamp to use the current time", latest.UTC().Format(time.DateOnly))
	}
	m.Headers = l.Headers
	return nil
}

// invalidRecord returns an error that explains why a line is not a valid record and how to fix it.
func invalidRecord(text []byte, err error) error {
	var (
		kind   *json.UnmarshalTypeError
		base   base64.CorruptInputError
		object map[string]json.RawMessage
	)
	switch {
	case errors.Is(err, errSeveral):
		return err
	case json.Unmarshal(text, &object) != nil:
		return fmt.Errorf(`invalid JSON record %q: expected an object such as {"key": "42", "value": "paid"}`, short(text))
	case errors.As(err, &base):
		return fmt.Errorf("record %q has invalid base64 in keyBase64 or valueBase64", short(text))
	case errors.As(err, &kind):
		return fmt.Errorf("invalid type for field %s: got JSON %s", kind.Field, kind.Value)
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		if decodeStrict(fmt.Appendf(nil, "{%q: null}", name), new(inputRecord)) == nil {
			continue
		}
		if near := problem.Nearest(name, fields); near != "" {
			return fmt.Errorf("unknown record field %q; did you mean %s?", name, near)
		}
		return fmt.Errorf("unknown record field %q (valid fields: %s); to produce each line as a value, omit -f json", name, strings.Join(fields, ", "))
	}
	return err
}
