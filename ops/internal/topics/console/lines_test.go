package console

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"unicode/utf16"

	"github.com/IBM/sarama"
	"github.com/IBM/sarama/mocks"

	"weir/ops/internal/topics/records/recordstest"
	"weir/provision/remote"
)

// wide encodes text as UTF-16 with a byte order mark, like PowerShell does.
func wide(text string, big bool) string {
	var b strings.Builder
	for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
		low, high := byte(u), byte(u>>8)
		if big {
			low, high = high, low
		}
		b.Write([]byte{low, high})
	}
	return b.String()
}

func TestLines_StripsByteOrderMark(t *testing.T) {
	csv, json := Format{Key: true, Separator: ","}, Format{JSON: true}
	const text, object = "page1,10\r\npäge2,20\r\n", `{"key":"page1","value":"10"}` + "\r\n" + `{"key":"päge2","value":"20"}` + "\r\n"
	for _, c := range []struct {
		name, in string
		format   Format
	}{
		{"no byte order mark", text, csv},
		{"UTF-8", "\ufeff" + text, csv},
		{"UTF-16LE", wide(text, false), csv},
		{"UTF-16BE", wide(text, true), csv},
		{"JSON in UTF-8", "\ufeff" + object, json},
		{"JSON in UTF-16", wide(object, false), json},
	} {
		var got []string
		for one := range c.format.lines(t.Context(), strings.NewReader(c.in)) {
			m, err := c.format.Parse(one.text)
			if one.err != nil || err != nil {
				t.Fatalf("%s: %v, %v", c.name, one.err, err)
			}
			key, _ := m.Key.Encode()
			value, _ := m.Value.Encode()
			got = append(got, string(key)+"="+string(value))
		}
		if all := strings.Join(got, " "); all != "page1=10 päge2=20" {
			t.Errorf("%s: got %q", c.name, all)
		}
	}
	for _, in := range []string{"\xef", "\xff\xfb\n", "\xef\xbb", "", "\n"} { // partial byte order marks must pass through
		got := ""
		for one := range (Format{}).lines(t.Context(), strings.NewReader(in)) {
			got += string(one.text)
		}
		if want := strings.TrimSuffix(in, "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWriter_SkipsBlankLines(t *testing.T) {
	for _, c := range []struct {
		format  Format
		in      string
		records int
	}{
		{Format{JSON: true}, "{\"value\":\"1\"}\n\n  \r\n{\"value\":\"2\"}\n\n", 2},
		{Format{Key: true, Separator: "\t"}, "a\t1\r\n\t\r\n\r\n", 2}, // the second record has an empty key and value
		{Format{}, "1\n\n2\n", 3},
	} {
		config := mocks.NewTestConfig()
		config.Producer.Return.Successes = true
		producer := mocks.NewAsyncProducer(t, config)
		for range c.records {
			producer.ExpectInputWithCheckerFunctionAndSucceed(func(value []byte) error {
				if value == nil {
					return errors.New("got a tombstone, want a value")
				}
				return nil
			})
		}
		w := writer{ProduceOptions: ProduceOptions{Topic: "t", Format: c.format}, producer: producer, limit: 1000}
		w.loop(t.Context(), c.format.lines(t.Context(), strings.NewReader(c.in)))
		if w.err != nil || w.Acknowledged != c.records {
			t.Errorf("%q: %d acknowledged, %v; want %d", c.in, w.Acknowledged, w.err, c.records)
		}
	}
}

func TestLines_DoesNotWaitForLaterLines(t *testing.T) {
	typed, in := io.Pipe()
	defer in.Close()
	all := Format{}.lines(t.Context(), typed)
	for _, line := range []string{"ab", "", "a"} {
		go in.Write([]byte(line + "\n"))
		if one := <-all; string(one.text) != line {
			t.Errorf("got %q, want %q", one.text, line)
		}
	}
}

// The first line from a terminal can be shorter than a byte order mark.
func TestWithoutBOM_ReadsTerminalDirectly(t *testing.T) {
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	if got := withoutBOM(terminal); got != io.Reader(terminal) {
		t.Errorf("got a %T, want the terminal", got)
	}
}

func TestProduceJVM_StripsByteOrderMark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got string
		s := toolSession(t, recordstest.Log{}, func(_ remote.Script, stdin []byte) (remote.Result, error) {
			got = string(stdin)
			return remote.Result{}, nil
		})
		if _, err := ProduceJVM(t.Context(), s, "m", ProduceOptions{Topic: recordstest.Topic}, strings.NewReader("\ufeffpage1\n")); err == nil {
			t.Error("a topic that did not grow was written to")
		}
		if got != "page1\n" {
			t.Errorf("the tool was given %q", got)
		}
	})
}

func TestWriter_ReportsLineOfOversizedRecord(t *testing.T) {
	const limit = 1048588
	large := strings.Repeat("x", limit)
	for _, c := range []struct {
		name     string
		declared bool
		in       input
		want     string
	}{
		{"an undeclared topic", false, input{text: []byte(large)},
			"line 3: the record is 1048624 bytes, but topic t accepts at most 1048588 bytes\nhint: to raise the limit, run `ops topic alter t --config max.message.bytes=2097152`"},
		{"a declared topic", true, input{text: []byte(large)},
			"line 3: the record is 1048624 bytes, but topic t accepts at most 1048588 bytes\nhint: to raise the limit, set max.message.bytes to 2097152 in the topic's config in the stack file, then run `ops up`"},
	} {
		w := writer{ProduceOptions: ProduceOptions{Topic: "t"}, limit: limit, declared: c.declared}
		if m := w.next(c.in, true, 3); m != nil || w.err == nil || w.err.Error() != c.want {
			t.Errorf("%s: got %v; want %q", c.name, w.err, c.want)
		}
		message := &sarama.ProducerMessage{Topic: "t", Value: sarama.StringEncoder(large), Metadata: &delivery{line: 3}}
		if err := w.refused(&sarama.ProducerError{Msg: message, Err: sarama.ErrMessageSizeTooLarge}); err.Error() != c.want {
			t.Errorf("%s, refused by its leader: got %v; want %q", c.name, err, c.want)
		}
	}
	w := writer{limit: limit}
	for one := range (Format{}).lines(t.Context(), strings.NewReader(strings.Repeat("x", lineLimit+1))) {
		w.next(one, true, 1)
	}
	if w.err == nil || w.err.Error() != "line 1: exceeds the maximum line length of 16777216 bytes" {
		t.Errorf("got %v", w.err)
	}
}
