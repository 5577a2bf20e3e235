package stack_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/kafka/access"
)

const withOAuth = "tls: {}, security: {oauth: {issuer: 'https://idp.example', jwksUrl: 'https://idp.example/keys', audience: kafka}}"

func parseUsers(t *testing.T, kafka, users string) (config.Config, error) {
	t.Helper()
	root := projectWithJobs(t)
	return parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(recoverableCluster(t, fmt.Sprintf(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    kafka: {mode: kraft, version: 4.4.0, %s}
    monitoring: {}
    users: {%s}
`, kafka, users)))})
}

func TestUsers_ValidatesAuthentication(t *testing.T) {
	const secured = "tls: {}, security: {}"
	const custom = "listeners: [{name: BROKERS, port: 9092, protocol: PLAINTEXT}], config: {authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}"
	for _, c := range []struct{ name, kafka, users, want string }{
		{"all methods", withOAuth, "a: {}, b: {authentication: scram}, c: {authentication: mtls}, d: {authentication: oauth, subject: 'auth0|7@clients'}", ""},
		{"unknown method", secured, "a: {authentication: kerberos}", "users.a.authentication: unknown authentication method \"kerberos\"; valid values are scram, mtls, oauth"},
		{"no identity provider", secured, "a: {authentication: oauth}", "users.a.authentication: oauth requires kafka.security.oauth"},
		{"custom listeners", custom, "a: {authentication: mtls}", "users.a.authentication: requires kafka.security"},
		{"subject without OAuth", secured, "a: {authentication: mtls, subject: b}", "users.a.subject: requires authentication: oauth"},
		{"pattern", withOAuth, "a: {authentication: oauth, subject: 'team-*'}", "does not support patterns"},
		{"same subject", withOAuth, "a: {authentication: oauth}, b: {authentication: oauth, subject: a}", "users.b.subject: user a has the same subject"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := parseUsers(t, c.kafka, c.users); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestWithUsers_RecoversAuthentication(t *testing.T) {
	declared, err := parseUsers(t, withOAuth, `shop: {write: [a]}, till: {authentication: mtls, write: [b]}, etl: {authentication: oauth, write: [c]},
      oauth-1: {authentication: oauth, subject: 7@clients, write: [d], quotas: {producer_byte_rate: 5}}, oauth-2: {authentication: oauth, subject: shop, write: [e]}`)
	if err != nil {
		t.Fatal(err)
	}
	var rules []access.Rule
	for _, u := range catalog.Inventory(declared, "/project").Users {
		for _, a := range u.ACLs {
			rules = append(rules, access.Rule{Principal: access.Principal(u.KafkaName()), ACL: a})
		}
	}
	got := users.WithQuotas(users.With(declared, rules, map[string][]string{"shop": {access.SCRAM512}}),
		[]access.Limits{{User: "oauth:7@clients", Quotas: map[string]float64{"producer_byte_rate": 5}}})
	if !reflect.DeepEqual(got.Users, declared.Users) {
		t.Errorf("got  %+v\nwant %+v", got.Users, declared.Users)
	}
}

func TestExporter_ReadsCertificatesOnlyWithMTLSUsers(t *testing.T) {
	for users, want := range map[string]bool{"a: {}": false, "a: {authentication: mtls}": true} {
		c, err := parseUsers(t, "tls: {}, security: {}", users)
		got := strings.Contains(fmt.Sprint(catalog.Inventory(c, "/project").Users), "Read on topic "+access.CertificatesTopic)
		if err != nil || got != want {
			t.Errorf("%s: got %t, %v; want %t", users, got, err, want)
		}
	}
}
