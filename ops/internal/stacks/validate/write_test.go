package validate

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack/review"
	"weir/ops/internal/ui/table"
)

func TestMarkdown_KeepsTextFromTheFileInCodeBlocks(t *testing.T) {
	const text = "x\n```\n# <b>@all</b>\x1b[2J"
	d := Document{Stack: "prod", Summary: &review.Summary{
		Differences: []review.Difference{{Key: text, Action: "change", To: text, Note: text}},
	}}
	got := Markdown(d)
	_, rest, _ := strings.Cut(got, "````text\n")
	if block, _, closed := strings.Cut(rest, "\n````\n"); !closed || strings.Count(block, "@all") != strings.Count(got, "@all") {
		t.Errorf("text is outside the code block:\n%s", got)
	}
	if strings.Contains(got+Text(d, table.Style{}), "\x1b") {
		t.Error("the output has an escape sequence")
	}
}

func TestText_ShowsWholeValues(t *testing.T) {
	long := strings.Repeat("shop.orders,", 100) + "bank.cards"
	d := Document{Stack: "prod", Summary: &review.Summary{Differences: []review.Difference{
		{Key: "huge", Action: "add", To: strings.Repeat("x", 100_000), Access: true}, {Key: "topics", Action: "add", To: long, Access: true},
	}}}
	if got := Text(d, table.Style{}); !strings.Contains(got, long) || !strings.Contains(got, d.Summary.Differences[0].To) {
		t.Error("the text lacks a part of a value")
	}
	if got := Markdown(d); !strings.Contains(got, long) || !strings.Contains(got, "1 line omitted") {
		t.Errorf("got:\n%s", got)
	}
}

func TestMarkdown_LongSectionHidesNoOther(t *testing.T) {
	s := review.Summary{Differences: []review.Difference{{Key: "users.shop", Action: "add", Access: true}}}
	for i := range 10_000 {
		s.Differences = append(s.Differences, review.Difference{Key: fmt.Sprintf("topics[t%d]", i), Action: "remove", Data: true})
	}
	const gitHubLimit = 65_536
	if got := Markdown(Document{Stack: "prod", Summary: &s}); len(got) > gitHubLimit || !strings.Contains(got, "lines omitted") || !strings.Contains(got, "add users.shop") {
		t.Errorf("got %d bytes, ending in:\n%s", len(got), got[len(got)-400:])
	}
}
