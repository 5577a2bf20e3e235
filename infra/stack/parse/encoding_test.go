package parse_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

func TestParseFile_UTF16HasTheResultOfUTF8(t *testing.T) {
	result := func(file, included string) string {
		_, err := parse.File(parsetest.WithFiles("a.yaml", included), []byte(file))
		return fmt.Sprint(err)
	}
	wide := func(text string, order unicode.Endianness) string {
		text, _ = unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n")) // the input is valid UTF-8
		return text
	}
	file := parsetest.SecuredFile + "    include: [a.yaml]\n"
	for _, text := range []string{"topics: []\n", "topics: [{name: a, partition: 1}]\n", "topics:\n  - name: a\n   partitions: 1\n", "<<<<<<< a\n=======\n>>>>>>> b\n"} {
		for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
			if got, want := result(file, wide(text, order)), result(file, text); got != want {
				t.Errorf("included file: got %s, want %s", got, want)
			}
			whole := parsetest.SecuredFile + "    " + text
			if got, want := result(wide(whole, order), ""), result(whole, ""); got != want {
				t.Errorf("stack file: got %s, want %s", got, want)
			}
		}
	}
	if got := result(file, wide("topics: []\n", unicode.LittleEndian)[2:]); !strings.Contains(got, "UTF-16 without a byte-order mark") {
		t.Errorf("without a mark: got %s", got)
	}
}
