package acl

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
)

func TestWrite_ListsDeclaredAndUndeclared(t *testing.T) {
	write := access.Permissions{Write: []string{"orders"}}.ACLs()
	rules := []Binding{{User: "shop", ACL: write[0], Declared: true}, {User: "mallory", ACL: write[0]}}
	users := merge(rules, map[string][]string{"shop": access.Mechanisms(), "idle": {access.SCRAM512}},
		[]access.Limits{{Entity: "shop", User: "shop", Quotas: map[string]float64{"producer_byte_rate": 1000}}, {Entity: "default user", Quotas: map[string]float64{"request_percentage": 50}}}, []inventory.User{{Name: "shop"}, {Name: "job-producer"}})
	var text strings.Builder
	if err := WriteUsers(&text, users, table.Style{}); err != nil {
		t.Fatal(err)
	}
	if err := Write(&text, Undeclared(rules), table.Style{}); err != nil {
		t.Fatal(err)
	}
	const want = `USER          AUTHENTICATION           ACLS  QUOTAS                   DECLARED
idle          password                 0     -                        no
job-producer  certificate              0     -                        yes
mallory       certificate              1     -                        no
shop          passwords (old and new)  1     producer_byte_rate=1000  yes

an old password remains valid until you revoke it with ` + "`ops user password NAME --revoke-old`" + `

undeclared users are not deleted automatically; to delete one, run ` + "`ops user delete NAME`" + `
USER     PERMISSION             DECLARED
mallory  Write on topic orders  no
`
	if text.String() != want {
		t.Errorf("got\n%s\nwant\n%s", text.String(), want)
	}
}
