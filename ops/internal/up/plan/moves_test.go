package plan

import (
	"strings"
	"testing"

	"weir/provision/kafka/procedure/reassign"
)

func TestWriteMarkdown_ShowsDrain(t *testing.T) {
	d := Document{Stack: "prod", Changes: true, Resources: []Resource{{Type: "Machine", Name: "k-4", Action: Remove}}, Drain: &reassign.Proposal{
		Brokers: []int32{4}, Plan: reassign.Document{Moves: []reassign.Move{{Topic: "orders", From: []int32{4}, To: []int32{1}}}},
	}}
	var out strings.Builder
	if err := WriteMarkdown(&out, d, false); err != nil {
		t.Fatal(err)
	}
	summary, details, _ := strings.Cut(out.String(), "<details>")
	if !strings.Contains(summary, "brokers to drain before their removal: 4\n") || !strings.Contains(details, "orders-0") {
		t.Errorf("got\n%s\nwant the drain in the summary and its moves in the details", &out)
	}
}
