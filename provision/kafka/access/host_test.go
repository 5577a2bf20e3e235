package access

import (
	"slices"
	"testing"
)

// The expected values are the output of InetAddress.getByName(text).getHostAddress() on Java 17.
func TestHost_MatchesJavaFormat(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.7": "10.0.0.7", "fd00:63::1": "fd00:63:0:0:0:0:0:1", "fd00:63:0:0:0:0:0:1": "fd00:63:0:0:0:0:0:1", "2001:DB8::AB": "2001:db8:0:0:0:0:0:ab",
		"::ffff:10.0.0.1": "10.0.0.1", "::10.0.0.1": "0:0:0:0:0:0:a00:1", "::": "0:0:0:0:0:0:0:0", "1:0:0:2::": "1:0:0:2:0:0:0:0", "fe80::1%2": "fe80:0:0:0:0:0:0:1%2",
	} {
		if got := Host(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestHost_NormalizesCIDR(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.0/24": "10.0.0.0/24", "10.0.0.5/24": "10.0.0.0/24", "2001:DB8:0:0::5/32": "2001:db8::/32", "::/0": "::/0", "::ffff:10.0.0.0/120": "10.0.0.0/24",
		Anywhere: Anywhere, "by hand": "by hand",
	} {
		if got := Host(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	if ValidateHost("10.0.0.0/24", true) != nil || ValidateHost("10.0.0.0/24", false) == nil || ValidateHost("10.0.0/24", true) == nil {
		t.Error("networks are for versions that compare them, and must be sound")
	}
}

// Earlier versions of weir created ACLs with the host exactly as written in the stack file.
func TestPlan_ReplacesACLWithUnnormalizedHost(t *testing.T) {
	deny := func(host string) []ACL {
		return []ACL{{Resource: Topic, Name: "orders", Operation: Read, Deny: true, Host: host}}
	}
	declared := Permissions{Rules: []Rules{{Deny: []string{Read}, Topics: []string{"orders"}, Hosts: []string{"fd00:63::1"}}}}.ACLs()
	current := deny("fd00:63::1")
	for _, b := range Plan(current, current, declared) {
		if b.Delete {
			current = slices.DeleteFunc(current, func(a ACL) bool { return slices.Contains(b.ACLs, a) })
		} else {
			current = append(current, b.ACLs...)
		}
	}
	if want := deny("fd00:63:0:0:0:0:0:1"); !slices.Equal(current, want) {
		t.Errorf("got %v, want %v", current, want)
	}
}
