package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/IBM/sarama"
)

// Format says how records are written as lines.
type Format struct {
	// JSON writes and reads one JSON object a line, with all of a record; what is
	// below is for text.
	JSON bool
	// Key has the key before the value, with Separator between; Headers the
	// headers before both.
	Key, Headers bool
	Separator    string
}

// line is a record as a line of JSON. A null key or value is null; one that is
// no UTF-8 is in the field of base64. Fields are only ever added, to written too.
type line struct {
	Topic     string     `json:"topic,omitempty"`
	Partition *int32     `json:"partition,omitempty"`
	Offset    *int64     `json:"offset,omitempty"`
	Time      *time.Time `json:"time,omitempty"`
	// Timestamp is in milliseconds since 1970, where the year has no four digits: some producers
	// write microseconds.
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

// split returns bytes as text, or as base64 if they are no text; for null it returns neither.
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

// Line writes a record as a line, with its newline.
func (f Format) Line(m *sarama.ConsumerMessage) ([]byte, error) {
	if !f.JSON {
		return f.text(m), nil
	}
	l := line{Topic: m.Topic, Partition: &m.Partition, Offset: &m.Offset}
	if at := m.Timestamp.UTC(); at.Year() >= 0 && at.Year() <= 9999 { // else RFC 3339 has no form for it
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

// null stands for a missing key or value, as in Kafka's own console consumer.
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

// anyPartition leaves the choice to the key.
const anyPartition = -1

// blank says that a line holds no record and is no mistake: an empty one, as editors
// leave them at the end. Text without keys has records without characters.
func (f Format) blank(text []byte) bool {
	if f.JSON {
		text = bytes.TrimSpace(text)
	}
	return len(text) == 0 && (f.JSON || f.Key)
}

// Parse reads a line, without its newline, as a record to write.
func (f Format) Parse(text []byte) (*sarama.ProducerMessage, error) {
	m := &sarama.ProducerMessage{Partition: anyPartition}
	if f.JSON {
		return m, parseJSON(text, m)
	}
	if f.Key {
		key, value, found := f.cut(text)
		if !found {
			return nil, fmt.Errorf("there is no key: %q does not contain the separator %q", short(text), f.Separator)
		}
		m.Key, text = sarama.ByteEncoder(bytes.Clone(key)), value
	}
	m.Value = sarama.ByteEncoder(bytes.Clone(text))
	return m, nil
}

// short returns the beginning of a text, for a message.
func short(text []byte) string {
	const maxLen = 60
	if len(text) > maxLen {
		return string(text[:maxLen]) + "..."
	}
	return string(text)
}
