package denial

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const (
	wrongPassword = "Authentication failed during authentication due to invalid credentials with SASL mechanism " +
		"SCRAM-SHA-512"
	noSASL = "Unexpected Kafka request of type METADATA during SASL handshake."
)

// loginMessage returns a line of the broker's log.
func loginMessage(address string, port int, reason string) string {
	return fmt.Sprintf("[2026-01-02 03:04:00,000] INFO [SocketServer listenerType=BROKER, nodeId=1] Failed "+
		"authentication with /%s (channelId=10.0.0.1:%d-%[1]s:40112-2-7) (%[3]s) "+
		"(org.apache.kafka.common.network.Selector)\n", address, port, reason)
}

func TestFailedLogins(t *testing.T) {
	check := loginMessage("10.0.0.9", 9091, "SSL handshake failed") + loginMessage("10.0.0.9", 9096, noSASL) +
		loginMessage("10.0.0.9", 9094, "SSL handshake failed")
	const last = ", last at 03:04:00 UTC: "
	for _, c := range []struct{ name, log, want string }{
		{"grouped", strings.Repeat(loginMessage("10.0.0.9", 9096, wrongPassword), 2),
			`[10.0.0.9 failed to authenticate on port 9096 2 times` + last + `"` + wrongPassword + `"]`},
		{"IPv6 and a hostile reason", loginMessage("fd00:0:0:0:0:0:0:9", 9096, "Unsupported \x1b`ops down`"),
			`[fd00::9 failed to authenticate on port 9096 1 time` + last + `"Unsupported \x1b\x60ops down\x60"]`},
		{"ops verify", check, "[]"},
		{"ops verify with Kafka 4", strings.Replace(check, loginMessage("10.0.0.9", 9096, noSASL), "", 1), "[]"},
		{"another host during ops verify", check + loginMessage("10.0.0.8", 9094, "SSL handshake failed"),
			`[10.0.0.8 failed to authenticate on port 9094 1 time` + last + `"SSL handshake failed"]`},
		{"a broker's certificate", loginMessage("10.0.0.2", 9091, "SSL handshake failed"),
			`[10.0.0.2 failed to authenticate on port 9091 1 time` + last + `"SSL handshake failed"]`},
	} {
		log, err := readLog(t, c.log, 0)
		shown, _ := SummarizeLogins(WithoutChecks(log.Logins, 9091, 9094))
		if got := fmt.Sprint(shown); got != c.want || err != nil || log.Unreadable > 0 {
			t.Errorf("%s: got %s, %d unreadable lines and error %v, want %s", c.name, got, log.Unreadable, err, c.want)
		}
	}
}

func TestWithoutChecks_KeepsLaterFailures(t *testing.T) {
	later := FailedLogin{Port: 9094, Reason: "SSL handshake failed", Last: time.Time{}.Add(time.Minute)}
	all := []FailedLogin{{Port: 9091, Reason: later.Reason}, {Port: 9094, Reason: later.Reason}, later}
	got := WithoutChecks(all, 9091, 9094)
	if len(got) != 1 || got[0] != later {
		t.Errorf("got %v, want %v", got, later)
	}
}

func TestRead_FailedLoginsHideNoDenials(t *testing.T) {
	flood := strings.Repeat(loginMessage("10.0.0.9", 9096, wrongPassword), 6000)
	log, err := readLog(t, flood+message("shop", "WRITE", "Topic:LITERAL:orders"), 0)
	if len(log.Entries) != 1 || len(log.Logins) != maxLoggedLogins || !log.LoginsTruncated() || err != nil {
		t.Errorf("got %d denials, %d logins and error %v, want 1 and the limit", len(log.Entries), len(log.Logins), err)
	}
}
