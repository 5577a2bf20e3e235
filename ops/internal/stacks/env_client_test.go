package stacks

import (
	"testing"

	"weir/provision/kafka/access"
)

func TestExample_PrefersDeclaredTopic(t *testing.T) {
	for _, c := range []struct {
		rights access.Permissions
		want   string
		writes bool
	}{
		{access.Permissions{Write: []string{"ord*"}}, "orders", true},
		{access.Permissions{Read: []string{"*"}}, "clicks", false},
		{access.Permissions{Read: []string{"prices"}}, "prices", false},
		{access.Permissions{Write: []string{"new.*"}}, "new.example", true},
	} {
		if topic, writes := example(c.rights.ACLs(), []string{"clicks", "orders"}); topic != c.want || writes != c.writes {
			t.Errorf("%+v: got %q, %t; want %q, %t", c.rights, topic, writes, c.want, c.writes)
		}
	}
	all := []access.ACL{{Resource: access.Topic, Name: "orders", Operation: "All"}}
	if topic, writes := example(all, nil); topic != "orders" || !writes {
		t.Errorf("of a user who may do everything with orders: got %q, %t; want orders, which it writes", topic, writes)
	}
}
