package console

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

var sample = &sarama.ConsumerMessage{
	Topic: "t", Partition: 2, Offset: 7, Timestamp: time.UnixMilli(1795498246123),
	Key: []byte("k"), Value: []byte("<v>"),
	Headers: []*sarama.RecordHeader{{Key: []byte("a"), Value: []byte("1")}, {Key: []byte("b")}},
}

func TestFormat_Line(t *testing.T) {
	binary := &sarama.ConsumerMessage{Topic: "t", Value: []byte{0xff, 0x00}, Timestamp: time.UnixMilli(0)}
	for name, c := range map[string]struct {
		format Format
		record *sarama.ConsumerMessage
		want   string
	}{
		"value only":            {Format{}, sample, "<v>\n"},
		"with its key":          {Format{Key: true, Separator: "|"}, sample, "k|<v>\n"},
		"with headers and key":  {Format{Key: true, Headers: true, Separator: "\t"}, sample, "a:1,b:null\tk\t<v>\n"},
		"no key, no value":      {Format{Key: true, Separator: " "}, &sarama.ConsumerMessage{}, "null null\n"},
		"all fields as JSON":    {Format{JSON: true}, sample, `{"topic":"t","partition":2,"offset":7,"time":"2026-11-24T05:30:46.123Z","key":"k","value":"<v>","headers":[{"key":"a","value":"1"},{"key":"b","value":null}]}` + "\n"},
		"binary data as base64": {Format{JSON: true}, binary, `{"topic":"t","partition":0,"offset":0,"time":"1970-01-01T00:00:00Z","key":null,"value":null,"valueBase64":"/wA="}` + "\n"},
	} {
		got, err := c.format.Line(c.record)
		if err != nil || string(got) != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

// A producer that writes microseconds instead of milliseconds creates timestamps in the year 58000.
func TestFormat_OutOfRangeTimestamp(t *testing.T) {
	f, odd := Format{JSON: true}, &sarama.ConsumerMessage{Topic: "t", Timestamp: time.UnixMilli(1795498246123000)}
	text, err := f.Line(odd)
	if want := `{"topic":"t","partition":0,"offset":0,"timestamp":1795498246123000,"key":null,"value":null}` + "\n"; err != nil || string(text) != want {
		t.Fatalf("got %q, %v; want %q", text, err, want)
	}
	if m, err := f.Parse(text); err == nil || !strings.Contains(err.Error(), "timestamps after 2262-04-11 are not supported") {
		t.Errorf("the producer takes it as %+v, %v; want a refusal", m, err)
	}
}

func TestFormat_JSONRoundTrip(t *testing.T) {
	f := Format{JSON: true}
	text, err := f.Line(sample)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	key, _ := m.Key.Encode()
	value, _ := m.Value.Encode()
	if string(key) != "k" || string(value) != "<v>" || m.Partition != 2 || !m.Timestamp.Equal(sample.Timestamp) ||
		len(m.Headers) != 2 || string(m.Headers[0].Value) != "1" || m.Headers[1].Value != nil {
		t.Errorf("of %s became %+v", text, m)
	}
}

func TestParse_RejectsInvalidRecords(t *testing.T) {
	for name, c := range map[string]struct {
		format Format
		line   string
		want   string
	}{
		"a key without separator": {Format{Key: true, Separator: ":"}, "no key", `does not contain the separator ":"`},
		"invalid JSON":            {Format{JSON: true}, "plain", `invalid JSON record "plain": expected an object such as {"key": "42", "value": "paid"}`},
		"an unknown field":        {Format{JSON: true}, `{"valeu":"x"}`, `unknown record field "valeu"; did you mean value?`},
		"a bare value":            {Format{JSON: true}, `{"status":"paid"}`, `unknown record field "status" (valid fields: key, value, headers, partition, time, keyBase64, valueBase64); to produce each line as a value, omit -f json`},
		"a list":                  {Format{JSON: true}, `[{"value":"x"}]`, "expected an object such as {"},
		"no value":                {Format{JSON: true}, `{"key":"42"}`, `has no value field; to write a tombstone that deletes the key, use "value": null`},
		"an invalid time":         {Format{JSON: true}, `{"value":"x","time":"noon"}`, `invalid timestamp "noon": expected a time such as "2026-01-02T15:04:05Z" or milliseconds since the Unix epoch`},
		"a string partition":      {Format{JSON: true}, `{"value":"x","partition":"1"}`, "invalid type for field partition: got JSON string"},
		"invalid base64":          {Format{JSON: true}, `{"valueBase64":"?"}`, "has invalid base64"},
		"an invalid header":       {Format{JSON: true}, `{"value":"x","headers":[{"name":"a"}]}`, `expected a list such as [{"key": "name", "value": "text"}]`},
		"invalid UTF-8":           {Format{JSON: true}, "{\"value\":\"p\xe4ge\"}", "is not valid UTF-8"},
		"two on a line":           {Format{JSON: true}, `{"value":"x"}{"value":"y"}`, "expected one JSON value per line"},
	} {
		_, err := c.format.Parse([]byte(c.line))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %q gives %v, want %q", name, c.line, err, c.want)
		}
	}
}

// read parses the input like the producer does and returns the records as strings.
func read(t *testing.T, f Format, in string) (all []string) {
	t.Helper()
	for one := range f.lines(t.Context(), strings.NewReader(in)) {
		m, err := f.Parse(one.text)
		if one.err != nil || err != nil {
			t.Fatalf("%q: %v, %v", one.text, one.err, err)
		}
		text := func(e sarama.Encoder) string {
			if e == nil {
				return "(null)"
			}
			b, _ := e.Encode()
			return string(b)
		}
		record := text(m.Key) + "=" + text(m.Value)
		if !m.Timestamp.IsZero() {
			record += " at " + strconv.FormatInt(m.Timestamp.UnixMilli(), 10)
		}
		for _, h := range m.Headers {
			record += fmt.Sprintf(" %s:%s", h.Key, orNull(h.Value))
		}
		all = append(all, record)
	}
	return all
}

func TestParse_AcceptsKcatAndRpkOutput(t *testing.T) {
	for _, c := range []struct{ name, in, want string }{
		{"a value that is an object", `{"key":"1","value":{"status": "paid", "sum": 1.10}}`, `1={"status":"paid","sum":1.10}`},
		{"a number as key", `{"key":1,"value":"a"}`, "1=a"},
		{"a time in milliseconds", `{"key":"1","value":"a","time":1603987358147}`, "1=a at 1603987358147"},
		{"a time with a space", `{"key":"a","value":"1","time":"2026-03-04 10:00:00Z"}`, "a=1 at 1772618400000"},
		{"an offset without a colon", `{"key":"b","value":"2","time":"2026-03-04T10:00:00+0000"}`, "b=2 at 1772618400000"},
		{"kcat -J", `{"topic":"t","partition":0,"offset":3,"tstype":"create","ts":1603987358147,"broker":1,"headers":["h","x","n",null],"key":"1","payload":"a"}`, "1=a at 1603987358147 h:x n:null"},
		{"a kcat tombstone", `{"topic":"t","key":"1","payload":null}`, "1=(null)"},
		{"rpk topic consume", "{\n  \"topic\": \"t\",\n  \"key\": \"1\",\n  \"value\": \"a}\",\n  \"headers\": [\n    {\n      \"key\": \"h\",\n      \"value\": \"x\"\n    }\n  ],\n  \"timestamp\": 1603987358147,\n  \"partition\": 0,\n  \"offset\": 1\n}",
			"1=a} at 1603987358147 h:x"},
		{"a tombstone", `{"key":"42","value":null}`, "42=(null)"},
		{"empty key and value", `{"key":"","value":""}`, "="},
	} {
		if got := read(t, Format{JSON: true}, c.in+"\n"+c.in+"\r\n"); len(got) != 2 || got[0] != c.want || got[1] != c.want {
			t.Errorf("%s: got %q, want %q twice", c.name, got, c.want)
		}
	}
}

func TestParse_CSVQuoting(t *testing.T) {
	comma, semicolon, tab := Format{Key: true, Separator: ","}, Format{Key: true, Separator: ";"}, Format{Key: true, Separator: "\t"}
	for _, c := range []struct {
		name   string
		format Format
		in     string
		want   []string
	}{
		{"a comma in a quoted cell", comma, "\"Smith, Ann\",5\r\n\"42\",\"paid\"\r\n", []string{"Smith, Ann=5", "42=paid"}},
		{"a quoted value", comma, `42,"paid, in ""full"""`, []string{`42=paid, in "full"`}},
		{"a spreadsheet with semicolons", semicolon, `"a;b";"c;d"`, []string{"a;b=c;d"}},
		{"a line break in a cell", comma, "\"a\nb\",\"c\n\nd,e\"\n7,8\n", []string{"a\nb=c\n\nd,e", "7=8"}},
		{"more cells", comma, `"Smith, Ann",5,"x"`, []string{`Smith, Ann=5,"x"`}},
		{"a key in quotes before JSON", comma, `"Smith, Ann",{"a":"b","c":"d"}`, []string{`Smith, Ann={"a":"b","c":"d"}`}},
		// The remaining cases are not valid CSV and are taken literally.
		{"JSON", comma, `42,{"a":"b","c":"d"}`, []string{`42={"a":"b","c":"d"}`}},
		{"quotes in the middle", comma, `7,5" pipe, 3"`, []string{`7=5" pipe, 3"`}},
		{"an unterminated quote", comma, "7,\"a\n8,b\n", []string{`7="a`, "8=b"}},
		{"two unterminated quotes", comma, "7,\"a\n8,\"b\n", []string{`7="a`, `8="b`}},
		{"another separator", tab, "\"42\"\t\"paid\"", []string{`"42"="paid"`}},
		{"values only", Format{Separator: ","}, `"42","paid"`, []string{`(null)="42","paid"`}},
	} {
		if got := read(t, c.format, c.in); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// The consumer's output must round-trip through the producer unchanged.
func TestFormat_RoundTripsSpecialCharacters(t *testing.T) {
	texts := []string{"", "42", "Smith, Ann", `"42"`, `{"a":"b","c":"d"}`, `"`, `a"b`, `"a"b`, " x ", "a\nb", "a;b", "null", "<&>", "\u2028ü", "1.10"}
	for name, f := range map[string]Format{
		"JSON": {JSON: true}, "CSV": {Key: true, Separator: ","}, "CSV with semicolons": {Key: true, Separator: ";"},
	} {
		var printed strings.Builder
		var want []string
		for _, key := range texts {
			for _, value := range texts {
				line, err := f.Line(&sarama.ConsumerMessage{Key: []byte(key), Value: []byte(value)})
				if err != nil {
					t.Fatal(err)
				}
				printed.Write(line)
				want = append(want, key+"="+value)
			}
		}
		if got := read(t, f, printed.String()); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	plain, err := (Format{Key: true, Separator: ","}).Line(&sarama.ConsumerMessage{Key: []byte("42"), Value: []byte(`{"a":"b","c":"d"}`)})
	if want := `42,{"a":"b","c":"d"}` + "\n"; err != nil || string(plain) != want {
		t.Errorf("got %q, %v; want %q without quotes", plain, err, want)
	}
}
