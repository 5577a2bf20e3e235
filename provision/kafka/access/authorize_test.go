package access_test

import (
	"strings"
	"testing"

	"weir/provision/kafka/access"
)

func TestAuthorize(t *testing.T) {
	acls := access.Permissions{Read: []string{"prices.*"}, Groups: []string{"*"}, Streams: []string{"app"}, Rules: []access.Rules{
		{Deny: []string{"Read"}, Topics: []string{"prices.secret"}},
		{Allow: []string{"All"}, Topics: []string{"near"}, Hosts: []string{"10.0.0.0/24", "fd00::1"}},
	}}.ACLs()
	for request, want := range map[string][2]bool{
		"Read topic prices.eu 10.1.0.1":            {true, false},
		"Read topic prices 10.1.0.1":               {},
		"Write topic prices.eu 10.1.0.1":           {},
		"Read topic prices.secret 10.1.0.1":        {false, true},
		"Describe topic prices.secret 10.1.0.1":    {true, false},
		"Read group any 10.1.0.1":                  {true, false},
		"Alter topic near 10.0.0.9":                {true, false},
		"Alter topic near fd00:0:0:0:0:0:0:1":      {true, false},
		"Alter topic near 10.1.0.1":                {},
		"Delete topic app-a-repartition 10.1.0.1":  {true, false},
		"Delete topic apple-repartition 10.1.0.1":  {},
		"Write transactionalId app-1234-1 1.1.1.1": {true, false},
	} {
		f := strings.Fields(request)
		if allowed, denied := access.Authorize(acls, access.ACL{Operation: f[0], Resource: f[1], Name: f[2], Host: f[3]}); [2]bool{allowed, denied} != want {
			t.Errorf("%s: allowed %t, denied %t; want %v", request, allowed, denied, want)
		}
	}
}

func TestApplicationOf(t *testing.T) {
	for topic, want := range map[string]string{
		"shop-counts-changelog": "shop", "shop-eu-words-repartition": "shop-eu", "shop-eu-changelog": "shop",
		"shop-join-subscription-response-topic": "shop", "shop-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic": "shop",
		"shop-changelog": "", "shop-orders": "", "shopping-a-changelog": "",
	} {
		if got := access.ApplicationOf(topic, []string{"shop-eu", "shop", ""}); got != want {
			t.Errorf("%s: got %q, want %q", topic, got, want)
		}
	}
}
