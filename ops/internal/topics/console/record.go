package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/IBM/sarama"
)

// Format specifies how records are represented as lines.
type Format struct {
	// JSON uses one JSON object per line, containing the entire record. The other fields apply only to the text
	// format.
	JSON bool
	// Key puts the key and Separator before the value. Headers puts the headers before both.
	Key, Headers bool
	Separator    string
}

// line is the JSON form of a record. A null key or value is encoded as null, and one that is not valid UTF-8
// goes in the base64 field. Fields are only ever added, and must be added to inputRecord as well.
type line struct {
	Topic     string     `json:"topic,omitempty"`
	Partition *int32     `json:"partition,omitempty"`
	Offset    *int64     `json:"offset,omitempty"`
	Time      *time.Time `json:"time,omitempty"`
	// Timestamp is the time in Unix milliseconds. It replaces Time if the year does not fit in four digits,
	// which happens when a producer writes microseconds.
	Timestamp *int64   `json:"timestamp,omitempty"`
	Key       *string  `json:"key"`
	KeyBytes  []byte   `json:"keyBase64,omitempty"`
	Value     *string  `json:"value"`
	ValBytes  []byte   `json:"valueBase64,omitempty"`
	Headers   []header `json:"headers,omitempty"`
}

type header struct {
	Key      string  `json:"key"`
	Value    *string `json:"value"`
	ValBytes []byte  `json:"valueBase64,omitempty"`
}

// textOrBytes returns b as a string if it is valid UTF-8, and otherwise as bytes to be base64-encoded. For nil,
// it returns neither.
func textOrBytes(b []byte) (*string, []byte) {
	switch {
	case b == nil:
		return nil, nil
	case utf8.Valid(b):
		text := string(b)
		return &text, nil
	}
	return nil, b
}

// Line formats a record as a line, including the trailing newline.
func (f Format) Line(m *sarama.ConsumerMessage) ([]byte, error) {
	if !f.JSON {
		return f.text(m), nil
	}
	l := line{Topic: m.Topic, Partition: &m.Partition, Offset: &m.Offset}
	if at := m.Timestamp.UTC(); at.Year() >= 0 && at.Year() <= 9999 { // RFC 3339 supports only four-digit years
		l.Time = &at
	} else {
		l.Timestamp = new(at.UnixMilli())
	}
	l.Key, l.KeyBytes = textOrBytes(m.Key)
	l.Value, l.ValBytes = textOrBytes(m.Value)
	for _, h := range m.Headers {
		one := header{Key: string(h.Key)}
		one.Value, one.ValBytes = textOrBytes(h.Value)
		l.Headers = append(l.Headers, one)
	}
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	err := e.Encode(l)
	return out.Bytes(), err
}

// null represents a missing key or value, as in Kafka's console consumer.
const null = "null"

func (f Format) text(m *sarama.ConsumerMessage) []byte {
	if f.Key && !f.Headers && f.needsQuotes(orNull(m.Key), orNull(m.Value)) {
		return f.row(orNull(m.Key), orNull(m.Value))
	}
	var out bytes.Buffer
	if f.Headers {
		for i, h := range m.Headers {
			if i > 0 {
				out.WriteByte(',')
			}
			fmt.Fprintf(&out, "%s:%s", h.Key, orNull(h.Value))
		}
		out.WriteString(f.Separator)
	}
	if f.Key {
		out.Write(orNull(m.Key))
		out.WriteString(f.Separator)
	}
	out.Write(orNull(m.Value))
	out.WriteByte('\n')
	return out.Bytes()
}

func orNull(b []byte) []byte {
	if b == nil {
		return []byte(null)
	}
	return b
}

// anyPartition lets the partitioner choose the partition.
const anyPartition = -1

// blank reports whether a line is empty and should be skipped, like the trailing lines that editors leave. In
// the text format without keys, an empty line is a valid record with an empty value.
func (f Format) blank(text []byte) bool {
	if f.JSON {
		text = bytes.TrimSpace(text)
	}
	return len(text) == 0 && (f.JSON || f.Key)
}

// Parse parses a line, without its newline, into a record to produce.
func (f Format) Parse(text []byte) (*sarama.ProducerMessage, error) {
	m := &sarama.ProducerMessage{Partition: anyPartition}
	if f.JSON {
		return m, parseJSON(text, m)
	}
	if f.Key {
		key, value, found := f.cut(text)
		if !found {
			return nil, fmt.Errorf("missing key: %q does not contain the separator %q", short(text), f.Separator)
		}
		m.Key, text = sarama.ByteEncoder(bytes.Clone(key)), value
	}
	m.Value = sarama.ByteEncoder(bytes.Clone(text))
	return m, nil
}

// short truncates text for use in an error message.
func short(text []byte) string {
	const maxLen = 60
	if len(text) > maxLen {
		return string(text[:maxLen]) + "..."
	}
	return string(text)
}
