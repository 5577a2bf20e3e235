package certificate

import (
	"testing"
	"time"
)

func TestIssue_ValidForHostUntilRenewal(t *testing.T) {
	now := time.Now()
	ca, err := NewCA("prod", now)
	if err != nil {
		t.Fatal(err)
	}
	other, err := NewCA("prod", now)
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{"10.0.0.1", "fd00::1", "kafka-1.example.org", "net_kafka.example.org"} {
		c, err := ca.Issue(address, now)
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range []struct {
			name, ca, address string
			now               time.Time
			want              bool
		}{
			{"as issued", ca.Certificate, address, now, true},
			{"a clock that is behind", ca.Certificate, address, now.Add(-year - clockSkew/2), true},
			{"four years later", ca.Certificate, address, now.Add(validity - year - day), true},
			{"in its last year", ca.Certificate, address, now.Add(validity - year + day), false},
			{"another address", ca.Certificate, "10.0.0.9", now, false},
			{"another CA", other.Certificate, address, now, false},
			{"no CA", "", address, now, false},
		} {
			if got := c.Serves(test.ca, test.address, test.now); got != test.want {
				t.Errorf("%s, %s: serves %t, want %t", address, test.name, got, test.want)
			}
		}
	}
	if (Pair{}).Serves(ca.Certificate, "10.0.0.1", now) {
		t.Error("no certificate serves an address")
	}
	if _, err := (Pair{Certificate: ca.Certificate, Key: other.Key}).Issue("10.0.0.1", now); err == nil {
		t.Error("an authority without its own key has signed")
	}
}

func TestIssueUser_ValidOnlyForThatUser(t *testing.T) {
	now := time.Now()
	ca, err := NewCA("prod", now)
	if err != nil {
		t.Fatal(err)
	}
	user, err := ca.IssueUser("shop", now)
	if err != nil {
		t.Fatal(err)
	}
	broker, err := ca.Issue("shop", now)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name string
		pair Pair
		user string
		now  time.Time
		want bool
	}{
		{"as issued", user, "shop", now, true},
		{"in its last year", user, "shop", now.Add(validity - year + day), false},
		{"another user", user, "audit", now, false},
		{"a broker", broker, "shop", now, false},
	} {
		if got := test.pair.Identifies(ca.Certificate, test.user, test.now); got != test.want {
			t.Errorf("%s: identifies %t, want %t", test.name, got, test.want)
		}
	}
	if is, _ := Parse(user.Certificate); is.Subject.String() != "CN=shop,OU=users" || user.Serves(ca.Certificate, "shop", now) {
		t.Errorf("the subject is %s, want CN=shop,OU=users, which serves no address", is.Subject)
	}
}
