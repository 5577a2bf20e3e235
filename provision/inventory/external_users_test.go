package inventory

import "testing"

func TestIsExternalUser(t *testing.T) {
	c := Cluster{ExternalUsers: []string{"shop-*", "etl"}, Users: []User{{Name: "shop-deployer"}}}
	for name, want := range map[string]bool{
		"shop-till": true, "etl": true, "etl2": false, "shop": false, "shop-deployer": false, "*": false,
	} {
		if got := c.IsExternalUser(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
