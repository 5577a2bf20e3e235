package up

import (
	"strings"
	"testing"

	userscomponent "weir/infra/stack/component/users"
	"weir/provision/inventory"
)

func TestClientFiles_ListsOnlyUsersWithKnownPasswords(t *testing.T) {
	users := []inventory.User{{Name: "job-pages"}, {Name: "audit", Password: true}, {Name: "shop", Password: true}}
	for name, c := range map[string]struct {
		users []inventory.User
		known []string
		want  string
	}{
		"one known password":  {users, []string{"shop"}, "`ops user credentials --stack prod shop`"},
		"all passwords known": {users, []string{"audit", "shop"}, "`ops user credentials --stack prod USER` (users: audit, shop)"},
		"no known password":   {users, nil, "user audit has two passwords, but neither is in the stack's state; revoke the one that no client uses"},
		"no users":            {users[:1], nil, "add a user first with `ops user add --stack prod NAME"},
	} {
		logins := map[string]userscomponent.Login{}
		for _, user := range c.known {
			logins[user] = userscomponent.Login{}
		}
		if got := clientFiles(inventory.Cluster{Users: c.users}, " --stack prod", logins); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
