package acl

import (
	"strings"
	"testing"

	"weir/ops/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
)

func TestWrite_ListsDeclaredAndUndeclared(t *testing.T) {
	write := access.Rights{Write: []string{"orders"}}.ACLs()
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
	const want = `USER          LOGS IN BY            RIGHTS  QUOTAS                   DECLARED
idle          password              0       -                        no
job-producer  certificate           0       -                        yes
mallory       certificate           1       -                        no
shop          new and old password  1       producer_byte_rate=1000  yes

an old password works until it is ended: ops user password NAME --end-old

a user whom nobody declared stays until: ops user delete NAME
USER     MAY                    DECLARED
mallory  Write on topic orders  no
`
	if text.String() != want {
		t.Errorf("got\n%s\nwant\n%s", text.String(), want)
	}
}
