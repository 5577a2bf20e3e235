package group

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"weir/provision/kafka/client/rawrequest"
)

func TestReadOffsets_AcceptsSavedForms(t *testing.T) {
	want := map[rawrequest.Partition]int64{{Topic: "orders"}: 7, {Topic: "orders", ID: 1}: 1234}
	for name, text := range map[string]string{
		"Kafka's export":       "orders,0,7\n\"orders\",1,1234\n\n",
		"several groups":       "other,orders,0,1\nbilling,orders,0,7\nbilling,orders,1,1234\n",
		"a spreadsheet":        "\ufeffTopic;Partition;Offset;\r\norders;0;7;\r\n;;;\r\norders;1;1234;",
		"tabs and spaces":      "orders\t0\t7 \rorders\t 1\t1234\r",
		"spaces before quotes": "orders, \"0\", 7\norders, 1, 1234\norders,0,7\n",
		"UTF-16":               "\xff\xfe" + strings.Join(strings.Split("orders,0,7\norders,1,1234", ""), "\x00") + "\x00",
	} {
		if got, _, err := ReadOffsets(strings.NewReader(text), "billing"); err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}
}

func TestReadOffsets_NamesTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"":                                   "no offsets for group billing",
		"other,orders,0,1\n":                 "no offsets for group billing",
		"orders,0,7\norders,1,1,234\n":       "line 2: expected topic,partition,offset",
		"orders,0\n":                         "line 1: expected topic,partition,offset",
		"orders;0;1.234\n":                   `line 1: invalid offset "1.234"`,
		"orders,0,-1\n":                      `invalid offset "-1"`,
		"topic,offset,partition\n":           `invalid partition "offset"`,
		"orders,0,7\norders,0,8\n":           `line 2: partition "orders-0" already has offset 7`,
		"o\x00r\x00":                         "UTF-8",
		strings.Repeat("\n", maxFileBytes+1): "larger than 16 MiB",
	} {
		if _, _, err := ReadOffsets(strings.NewReader(text), "billing"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", text, err, want)
		}
	}
}

func TestReadOffsets_NamesSkippedGroups(t *testing.T) {
	for text, want := range map[string]string{
		"orders,0,7\n": "",
		"group,topic,partition,offset\nbilling,orders,0,7\n":         "",
		"billing,orders,0,7\nbiling,orders,1,1\nbiling,orders,2,1\n": `skipped 2 lines of other groups: "biling"`,
		"Billing,orders,0,7\n": `skipped 1 line of other groups: "Billing"`,
	} {
		if _, got, _ := ReadOffsets(strings.NewReader(text), "billing"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzReadOffsets(f *testing.F) {
	f.Add([]byte("orders,0,7\n"))
	f.Add([]byte("\xff\xfeg;\"a\";1;2\r\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		offsets, _, err := ReadOffsets(bytes.NewReader(text), "g")
		if (err == nil) == (len(offsets) == 0) {
			t.Fatalf("got %v and %v, want exactly one of them", offsets, err)
		}
		for p, offset := range offsets {
			if p.ID < 0 || offset < 0 {
				t.Errorf("got offset %d for %s", offset, p)
			}
		}
	})
}

func TestParseSelection(t *testing.T) {
	for values, want := range map[string]string{
		"a,b c":            "map[a:[] b:[] c:[]]",
		"a:0,1,b:2 a:5":    "map[a:[0 1 5] b:[2]]",
		"a:0,b,7 2024":     "map[2024:[] 7:[] a:[0] b:[]]",
		"a a:1":            "both all and some",
		"a:":               "invalid value",
		"a:0-3":            "invalid value",
		"a:0,-1":           "invalid value",
		"a:0,":             "invalid value",
		"a:99999999999999": "invalid value",
	} {
		if got, err := ParseSelection(strings.Fields(values)); !strings.Contains(fmt.Sprint(got, err), want) {
			t.Errorf("%s: got %v, %v; want %s", values, got, err, want)
		}
	}
}
