package access

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestRights_ACLs(t *testing.T) {
	r := Permissions{
		Write: []string{"orders"}, Read: []string{"prices.*", "*"}, Groups: []string{"shop.*"}, Transactions: []string{"shop"},
		Rules: []Rules{
			{Deny: []string{Read}, Topics: []string{"prices.secret"}, Hosts: []string{"10.0.0.7"}},
			{Allow: []string{Describe}, Cluster: true},
		},
	}
	var got []string
	for _, a := range r.ACLs() {
		got = append(got, a.String())
	}
	want := []string{
		"Describe on cluster", "Read on group shop.*", "Read on topic *", "Write on topic orders", "Read on topic prices.*",
		"deny Read on topic prices.secret from 10.0.0.7", "Write on transactionalId shop",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestRights_PrefixDoesNotMatchSimilarNames(t *testing.T) {
	acls := Permissions{Read: []string{"prices.*"}}.ACLs()
	for name, want := range map[string]bool{"prices.eu": true, "prices.": true, "prices": false, "price": false, "pricesheet": false} {
		if got := allows(acls, Read, Topic, name, "10.0.0.1"); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

func TestValidateName_RejectsReservedAndInvalidNames(t *testing.T) {
	for _, name := range []string{"", "CN=broker", "CN=shop,OU=users", "broker", "Broker", "weir", "ANONYMOUS", "controller", "job-producer", "a b", "User:x", "*", strings.Repeat("x", 65)} {
		if ValidateName(name) == nil {
			t.Errorf("%q was accepted as a user's name", name)
		}
	}
	for _, name := range []string{"shop", "shop.eu-1_a", "jobs", "brokerage"} {
		if err := ValidateName(name); err != nil {
			t.Error(err)
		}
	}
}

func TestValidate_ReportsProblemPaths(t *testing.T) {
	r := Permissions{
		Write: []string{"a*b"}, Read: []string{"*", "prices.*", " prices", "größe*"}, Groups: []string{"", "a group"},
		Rules: []Rules{{}, {Allow: []string{"write"}, Topics: []string{"**"}, Hosts: []string{"shop.example", "10.0.0.0/8"}}},
	}
	want := []string{
		"acls[0]", "acls[0]", "acls[1].allow[0]", "acls[1].hosts[0]", "acls[1].hosts[1]", "acls[1].topics[0]", "groups[0]",
		"quotas.bytes", "quotas.producer_byte_rate", "read[2]", "read[3]", "write[0]",
	}
	var got []string
	for _, p := range Validate(r, map[string]float64{"bytes": 1, "producer_byte_rate": 0}, false) {
		got = append(got, p.Path)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestFreeMechanism(t *testing.T) {
	for _, c := range []struct {
		taken []string
		want  string
	}{{nil, SCRAM512}, {[]string{SCRAM512}, SCRAM256}, {[]string{SCRAM256}, SCRAM512}} {
		if got, err := FreeMechanism(c.taken); got != c.want || err != nil {
			t.Errorf("%v taken: got %s, %v; want %s", c.taken, got, err, c.want)
		}
	}
	if _, err := FreeMechanism(Mechanisms()); !errors.Is(err, ErrTwoPasswords) {
		t.Errorf("got %v", err)
	}
}

func TestValidatePassword_RequiresPrintableASCII(t *testing.T) {
	for text, good := range map[string]bool{"correct horse": true, `"\'$`: true, NewPassword(): true, "": false, "a\n": false, "päss": false} {
		if err := ValidatePassword(text); (err == nil) != good {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

// ACLs from newer Kafka versions must remain listable and deletable.
func TestCodes_UnknownCodesRoundTrip(t *testing.T) {
	for code := range 40 {
		if name := OperationOf(code); code > 1 && OperationCode(name) != code {
			t.Errorf("operation %d became %s and then %d", code, name, OperationCode(name))
		}
		if name := ResourceOf(code); code > 1 && ResourceCode(name) != code {
			t.Errorf("resource %d became %s and then %d", code, name, ResourceCode(name))
		}
	}
	if got, want := fmt.Sprint(OperationCode("nonsense")), "0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// This round trip is used to regenerate a lost stack file.
func TestRightsOf_RoundTrip(t *testing.T) {
	for seed := range uint64(500) {
		acls := randomACLs(rand.New(rand.NewPCG(seed, 44)))
		acls = slices.DeleteFunc(acls, func(a ACL) bool { return a.Name == "*" && a.Prefix }) // a prefixed * cannot be declared
		acls = append(acls, ACL{Resource: TransactionalID, Name: "t", Prefix: true, Operation: Write, Host: Anywhere}, ACL{Resource: Cluster, Name: ClusterName, Operation: Describe, Host: Anywhere})
		slices.SortFunc(acls, Compare)
		if got := PermissionsOf(acls).ACLs(); !slices.Equal(got, acls) {
			t.Fatalf("seed %d: got %v, want %v", seed, got, acls)
		}
	}
}
