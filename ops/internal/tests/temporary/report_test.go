package temporary

import (
	"strings"
	"testing"

	"weir/ops/internal/access/denial"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
)

func TestWriteDenials(t *testing.T) {
	var out strings.Builder
	writeDenials(&out, []denial.Denial{
		{User: "shop", Operation: access.Write, Resource: access.Topic, Name: "orders", Count: 1, Grant: `write: ["orders"]`},
		{User: "shop", Operation: access.Read, Resource: access.Topic, Name: "ordres", Count: 1, Grant: `read: ["ordres"]`},
	}, 0, []inventory.Topic{{Name: "orders"}})
	const want = `shop was denied Write on topic orders 1 time, last at 00:00:00 UTC
shop was denied Read on topic ordres 1 time, last at 00:00:00 UTC; no such topic is declared
to allow these requests, merge these entries into the user's existing lists:
users:
  "shop":
    read: ["ordres"]
    write: ["orders"]
`
	if got := out.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
