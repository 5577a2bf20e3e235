package certificate

import (
	"testing"
	"time"
)

func TestBundle_AwaitsReissue(t *testing.T) {
	const address = "192.0.2.1"
	now := time.Now()
	var cas, nodes [2]Pair
	for i := range cas {
		var err error
		if cas[i], err = NewCA("prod", now); err != nil {
			t.Fatal(err)
		}
		if nodes[i], err = cas[i].Issue(address, now); err != nil {
			t.Fatal(err)
		}
	}
	trusted := Bundle(cas[0].Certificate).RotateTo(cas[1].Certificate)
	reissued, _ := trusted.Advance(Reissued)
	for _, c := range []struct {
		name    string
		bundle  Bundle
		node    Pair
		address string
		at      time.Time
		want    bool
	}{
		{"old CA", trusted, nodes[0], address, now, true},
		{"due for renewal", trusted, nodes[0], address, now.Add(validity - day), true},
		{"expired", trusted, nodes[0], address, now.Add(validity + day), false},
		{"another address", trusted, nodes[0], "192.0.2.2", now, false},
		{"new CA with the same name", trusted, nodes[1], address, now, false},
		{"after step 2", reissued, nodes[0], address, now, false},
		{"no rotation", Bundle(cas[0].Certificate), nodes[0], address, now, false},
	} {
		if got := c.bundle.AwaitsReissue(c.node, c.address, c.at); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}
