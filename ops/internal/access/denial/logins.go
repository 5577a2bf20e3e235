package denial

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/message/phrase"
)

// maxLoggedLogins is the number of failed logins after which journal.sh omits the older ones.
const maxLoggedLogins = 1000

// FailedLogin sums up the failed authentications from one address for one reason. Its JSON form is stable: fields are
// only ever added.
type FailedLogin struct {
	// Address is the client's IP address. Kafka does not log the username.
	Address string `json:"address"`
	// Port is the port of the broker's listener, or 0 if the log does not name it.
	Port   int       `json:"port,omitempty"`
	Reason string    `json:"reason"`
	Count  int       `json:"count"`
	Last   time.Time `json:"last"`
}

// loginPattern matches the journal's prefix, and the message of Kafka's Selector. The channel id starts with the local
// address, unless the node itself has opened the connection.
var loginPattern = regexp.MustCompile(`^(\d{1,10}\.\d{1,9}) \S+ \S+: \[[^\]]+\] INFO \[[^\]]+\] ` +
	`Failed (?:re-)?authentication with [^/ ]*/(\S+) (?:\(channelId=(?:\S+:(\d{1,5})-\S+:\d+-\S+|\S+)\) )?` +
	`\((.*)\) \(org\.apache\.kafka\.common\.network\.Selector\)$`)

func parseLogin(line string) (FailedLogin, bool) {
	m := loginPattern.FindStringSubmatch(line)
	if m == nil {
		return FailedLogin{}, false
	}
	address, err := netip.ParseAddr(strings.Trim(m[2], "[]"))
	port, _ := strconv.Atoi(m[3]) // it is optional
	reason := strings.TrimSuffix(strings.TrimPrefix(m[4], "errorMessage="), ".")
	login := FailedLogin{Address: address.WithZone("").String(), Port: port, Reason: reason, Count: 1}
	login.Last = journalTime(m[1])
	return login, err == nil
}

// WrongCredentials reports whether the broker has rejected a SCRAM username or password.
func (l FailedLogin) WrongCredentials() bool {
	return strings.Contains(l.Reason, "invalid credentials")
}

func (l FailedLogin) failedHandshake() bool {
	return strings.HasPrefix(l.Reason, "SSL handshake failed")
}

func (l FailedLogin) skippedSASL() bool {
	return strings.HasPrefix(l.Reason, "Unexpected Kafka request of type METADATA")
}

// checkDuration is the time within which ops verify makes its attempts on a broker.
const checkDuration = 16 * time.Second

// WithoutChecks removes the attempts of ops verify from one broker's failed logins. Only that check fails
// handshakes both on brokersPort, which no client uses, and on clientsPort, which no broker uses, from one address and
// at the same time. Kafka 3 also logs that the check omits SASL.
func WithoutChecks(all []FailedLogin, brokersPort, clientsPort int) []FailedLogin {
	together := func(a, b FailedLogin) bool {
		return a.Address == b.Address && a.Last.Sub(b.Last).Abs() <= checkDuration
	}
	var checks []FailedLogin
	for _, l := range all {
		asClient := func(other FailedLogin) bool {
			return other.Port == clientsPort && other.failedHandshake() && together(l, other)
		}
		if l.Port == brokersPort && l.failedHandshake() && slices.ContainsFunc(all, asClient) {
			checks = append(checks, l)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(l FailedLogin) bool {
		inCheck := slices.ContainsFunc(checks, func(check FailedLogin) bool { return together(l, check) })
		return inCheck && (l.failedHandshake() || l.skippedSASL())
	})
}

// SummarizeLogins groups failed logins, the most frequent first. omitted counts the groups beyond the limits.
func SummarizeLogins(logins []FailedLogin) (shown []FailedLogin, omitted int) {
	var all []FailedLogin
	index := map[FailedLogin]int{}
	for _, l := range logins {
		key := FailedLogin{Address: l.Address, Port: l.Port, Reason: l.Reason}
		if _, seen := index[key]; !seen {
			index[key] = len(all)
			all = append(all, key)
		}
		sum := &all[index[key]]
		sum.Count += l.Count
		if l.Last.After(sum.Last) {
			sum.Last = l.Last.Truncate(time.Second)
		}
	}
	slices.SortFunc(all, func(a, b FailedLogin) int {
		return cmp.Or(
			b.Count-a.Count, cmp.Compare(a.Address, b.Address), a.Port-b.Port, cmp.Compare(a.Reason, b.Reason))
	})
	perAddress := map[string]int{}
	for _, l := range all {
		perAddress[l.Address]++
		if perAddress[l.Address] <= maxPerUser && len(shown) < maxDenials {
			shown = append(shown, l)
		}
	}
	return shown, len(all) - len(shown)
}

// String describes the failures in printable ASCII. The reason is quoted, because a client chooses parts of it.
func (l FailedLogin) String() string {
	port := ""
	if l.Port != 0 {
		port = fmt.Sprintf(" on port %d", l.Port)
	}
	reason := strings.ReplaceAll(fmt.Sprintf("%+.160q", l.Reason), "`", `\x60`)
	return fmt.Sprintf("%s failed to authenticate%s %s, last at %s UTC: %s",
		l.Address, port, phrase.Count(l.Count, "time"), l.Last.Format(time.TimeOnly), reason)
}
