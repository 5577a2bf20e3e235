package certificate

import (
	"testing"
	"time"
)

func TestABrokersCertificateServesItsAddressUntilItIsRenewed(t *testing.T) {
	now := time.Now()
	authority, err := NewAuthority("prod", now)
	if err != nil {
		t.Fatal(err)
	}
	other, err := NewAuthority("prod", now)
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{"10.0.0.1", "fd00::1", "kafka-1.example.org", "net_kafka.example.org"} {
		c, err := authority.Issue(address, now)
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range []struct {
			name, authority, address string
			now                      time.Time
			want                     bool
		}{
			{"as issued", authority.Certificate, address, now, true},
			{"a clock that is behind", authority.Certificate, address, now.Add(-year - clocks/2), true},
			{"four years later", authority.Certificate, address, now.Add(life - year - day), true},
			{"in its last year", authority.Certificate, address, now.Add(life - year + day), false},
			{"another address", authority.Certificate, "10.0.0.9", now, false},
			{"another authority", other.Certificate, address, now, false},
			{"no authority", "", address, now, false},
		} {
			if got := c.Serves(test.authority, test.address, test.now); got != test.want {
				t.Errorf("%s, %s: serves %t, want %t", address, test.name, got, test.want)
			}
		}
	}
	if (Pair{}).Serves(authority.Certificate, "10.0.0.1", now) {
		t.Error("no certificate serves an address")
	}
	if _, err := (Pair{Certificate: authority.Certificate, Key: other.Key}).Issue("10.0.0.1", now); err == nil {
		t.Error("an authority without its own key has signed")
	}
}

func TestAUsersCertificateIdentifiesTheUserAlone(t *testing.T) {
	now := time.Now()
	authority, err := NewAuthority("prod", now)
	if err != nil {
		t.Fatal(err)
	}
	user, err := authority.IssueUser("shop", now)
	if err != nil {
		t.Fatal(err)
	}
	broker, err := authority.Issue("shop", now)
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
		{"in its last year", user, "shop", now.Add(life - year + day), false},
		{"another user", user, "audit", now, false},
		{"a broker", broker, "shop", now, false},
	} {
		if got := test.pair.Identifies(authority.Certificate, test.user, test.now); got != test.want {
			t.Errorf("%s: identifies %t, want %t", test.name, got, test.want)
		}
	}
	if is, _ := Parse(user.Certificate); is.Subject.String() != "CN=shop,OU=users" || user.Serves(authority.Certificate, "shop", now) {
		t.Errorf("the subject is %s, want CN=shop,OU=users, which serves no address", is.Subject)
	}
}
