package up

import (
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/provision/inventory"
)

func TestClientFiles_ListsOnlyUsersWithKnownPasswords(t *testing.T) {
	users := []inventory.User{{Name: "job-pages"}, {Name: "audit", Password: true}, {Name: "shop", Password: true}}
	for name, c := range map[string]struct {
		users []inventory.User
		known []string
		want  string
	}{
		"one is known":  {users, []string{"shop"}, "bin/ops env --stack prod --client shop"},
		"all are known": {users, []string{"audit", "shop"}, "bin/ops env --stack prod --client USER (audit, shop)"},
		"none is known": {users, nil, "no password of audit is known here, and two work: end the one that no client uses"},
		"no user":       {users[:1], nil, "first add a user: bin/ops user add --stack prod NAME"},
	} {
		logins := map[string]stack.Login{}
		for _, user := range c.known {
			logins[user] = stack.Login{}
		}
		if got := clientFiles(inventory.Cluster{Users: c.users}, " --stack prod", logins); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
