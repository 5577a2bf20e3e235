package doctor

import (
	"strings"
	"testing"

	"weir/ops/internal/access/denial"
	"weir/ops/internal/ui/table"
)

func TestWrite_MergesGrants(t *testing.T) {
	var r Report
	r.addDenials([]denial.Denial{
		{User: "shop", Operation: "Write", Resource: "topic", Name: "b", Grant: `write: ["b"]`},
		{User: "shop", Operation: "Write", Resource: "topic", Name: "a", Grant: `write: ["a"]`},
		{User: "shop", Operation: "Describe", Resource: "group", Name: "g", Grant: `acls: [{allow: [Describe], groups: ["g"]}]`},
		{User: "former", Operation: "Read", Resource: "topic", Name: "a", Reason: "the user is not declared"},
	}, 3)
	var text strings.Builder
	if err := Write(&text, r.Conclude(), table.Style{}); err != nil || !r.Well {
		t.Fatalf("got %v, well: %t; want only advice", err, r.Well)
	}
	const lines = `    users:
      "shop":
        acls: [{allow: [Describe], groups: ["g"]}]
        write: ["a", "b"]
    # Clients send Describe first`
	for _, want := range []string{lines, "; the user is not declared", "3 more were omitted", "but clients were denied"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("got\n%s\nwant %s", &text, want)
		}
	}
}
