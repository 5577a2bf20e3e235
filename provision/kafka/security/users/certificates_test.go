package users

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/clientcert"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// The cluster is unreachable, so a name passes only if it does not depend on the list of certificates.
func TestCheckName_FailsIfListIsUnreadable(t *testing.T) {
	unreachable, err := cluster.NewAdmin(nil, kafka.VersionOrDefault("4.4.0"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	grant := func(acls ...access.ACL) access.User { return access.User{ACLs: acls} }
	orders := access.ACL{Resource: access.Topic, Name: "orders", Operation: access.Read}
	payroll := access.ACL{Resource: access.Topic, Name: "payroll", Operation: access.Read}
	denial := access.ACL{Resource: access.Topic, Name: "secret", Operation: access.Read, Deny: true}
	for name, c := range map[string]struct {
		user    User
		current access.User
		want    error
	}{
		"new user":            {User{Name: "shop", Grant: grant(orders)}, grant(), ErrCertificatesUnknown},
		"no ACLs yet":         {User{Name: "shop"}, grant(), ErrCertificatesUnknown},
		"only a deny ACL":     {User{Name: "shop", Grant: grant(denial)}, grant(denial), ErrCertificatesUnknown},
		"one of two ACLs":     {User{Name: "shop", Grant: grant(orders, payroll)}, grant(orders), ErrCertificatesUnknown},
		"lost state":          {User{Name: "shop", Grant: grant(orders, denial)}, grant(orders), nil},
		"confirmed":           {User{Name: "shop", ReinstatesCertificates: true}, grant(), nil},
		"principal of tokens": {User{Name: access.OAuthName("shop")}, grant(), nil},
	} {
		c.user.Admin = unreachable
		if got := c.user.CheckName(t.Context(), c.current); !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// brokerAt returns a machine with a clock and a trust store.
func brokerAt(now time.Time, trusted string) login.Machine {
	file := func(path, text string) string {
		return path + "\t" + base64.StdEncoding.EncodeToString([]byte(text)) + "\n"
	}
	settings := "ssl.keystore.location=/key.pem\nssl.truststore.location=/ca.pem\n"
	files := file("/server.properties", settings) + file("/key.pem", "key") + file("/ca.pem", trusted) + "end\n"
	runner := remotetest.New("m1")
	runner.On(func(s remote.Script) bool { return s.Root }, remotetest.Stdout(files))
	runner.On(func(s remote.Script) bool { return !s.Root }, remotetest.Stdout(fmt.Sprintln(now.Unix())))
	return login.Machine{Runner: runner, Config: "/server.properties"}
}

func TestRefuseValid_UsesTheBrokersClocksAndTrustStores(t *testing.T) {
	now := time.Now()
	newCA := func() string {
		ca, err := certificate.NewCA("events", now)
		if err != nil {
			t.Fatal(err)
		}
		return ca.Certificate
	}
	issuer, other := newCA(), newCA()
	parsed, err := certificate.Parse(issuer)
	if err != nil {
		t.Fatal(err)
	}
	const day = 24 * time.Hour
	down := login.Machine{Runner: remotetest.New("m2").On(
		func(remote.Script) bool { return true },
		func(remote.Script, []byte) (remote.Result, error) { return remote.Result{}, errors.New("unreachable") },
	)}
	for name, c := range map[string]struct {
		left    time.Duration
		brokers []login.Machine
		refused bool
	}{
		"valid":                      {day, []login.Machine{brokerAt(now, issuer)}, true},
		"expired":                    {-day, []login.Machine{brokerAt(now, issuer)}, false},
		"this host's clock is fast":  {-day, []login.Machine{brokerAt(now.Add(-2*day), issuer)}, true},
		"during a CA rotation":       {day, []login.Machine{brokerAt(now, other+issuer)}, true},
		"dropped CA":                 {day, []login.Machine{brokerAt(now, other)}, false},
		"one broker has the old CA":  {day, []login.Machine{brokerAt(now, other), brokerAt(now, issuer)}, true},
		"unreadable trust store":     {day, []login.Machine{brokerAt(now, "damaged")}, true},
		"unreachable broker":         {day, []login.Machine{brokerAt(now, other), down}, true},
		"expired, with a broker off": {-day, []login.Machine{down}, false},
		"no machine to query":        {day, nil, true},
	} {
		var brokers []verifier
		for _, m := range c.brokers {
			brokers = append(brokers, verifierOn(t.Context(), m))
		}
		// A renewal does not revoke a certificate.
		record := clientcert.Record{
			User: "shop", Serial: "0A", NotAfter: now.Add(c.left), CA: clientcert.CAID(parsed), ReplacedBy: "0B",
		}
		err := refuseValid([]clientcert.Record{record}, brokers)
		if got := strings.Contains(fmt.Sprint(err), "certificate 0A"); got != c.refused {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, c.refused)
		}
	}
}
