package users_test

import (
	"reflect"
	"strings"
	"testing"

	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/provision/kafka/access"
)

func TestWithUsers_OmitsImpliedDenyACLs(t *testing.T) {
	declared := config.User{Write: []string{"*"}, ACLs: []config.ACL{{Deny: []string{"Write"}, Topics: []string{"prices"}}}}
	var rules []access.Rule
	for _, a := range access.WithDenials("ingest", access.Permissions{Write: declared.Write, Rules: []access.Rules{access.Rules(declared.ACLs[0])}}.ACLs()) {
		rules = append(rules, access.Rule{Principal: "User:ingest", ACL: a})
	}
	if got := users.With((config.Config{}), rules, nil).Users["ingest"]; !reflect.DeepEqual(got, declared) {
		t.Errorf("got %+v\nwant %+v", got, declared)
	}
}

func TestWithUsers_RecoversACLsAndQuotas(t *testing.T) {
	shop := config.User{
		Write: []string{"orders"}, Read: []string{"prices.*"},
		ACLs: []config.ACL{{Allow: []string{"Write"}, TransactionalIDs: []string{"shop"}, Hosts: []string{"10.0.0.7"}}},
	}
	rights := access.Permissions{Write: shop.Write, Read: shop.Read, Rules: []access.Rules{access.Rules(shop.ACLs[0])}}
	var rules []access.Rule
	for _, principal := range []string{"User:shop", "User:job-producer", "User:CN=broker"} {
		for _, a := range rights.ACLs() {
			rules = append(rules, access.Rule{Principal: principal, ACL: a})
		}
	}
	shop.Quotas = map[string]float64{"producer_byte_rate": 1048576}
	passwords := map[string][]string{"shop": {access.SCRAM512}, "idle": {access.SCRAM256}}
	got := users.WithQuotas(users.With(config.Config{}, rules, passwords), []access.Limits{
		{Entity: "shop", User: "shop", Quotas: shop.Quotas},
		{Entity: "default user", Quotas: map[string]float64{"request_percentage": 50}},
	})
	if want := map[string]config.User{"shop": shop, "idle": {}}; !reflect.DeepEqual(got.Users, want) {
		t.Errorf("got %+v\nwant %+v", got.Users, want)
	}
	text, err := stackfile.Sections(got)
	if want := "shop: {write: [orders], read: [prices.*], acls: [{allow: [Write], transactionalIds: [shop], hosts: [10.0.0.7]}], quotas: {producer_byte_rate: 1048576}}"; err != nil || !strings.Contains(string(text), want) {
		t.Errorf("got %s, %v; want %s", text, err, want)
	}
}
