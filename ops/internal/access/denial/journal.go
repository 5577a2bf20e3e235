// Package denial summarizes the requests that Kafka's authorizer has denied, and works out how to allow them. It also
// summarizes failed logins.
//
// The brokers' log is untrusted. A client chooses the names in its requests, and with a line break in a name, it can add a
// line that cannot be told from a real one. A summary is therefore checked against the cluster's ACLs, and suggests only
// narrow permissions for declared users.
package denial

import (
	"context"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote"
)

// Logger is the logger that records denials, at the level INFO.
const Logger = "kafka.authorizer.logger"

//go:embed journal.sh
var journalScript string

// Entry is one denial in a log.
type Entry struct {
	Time time.Time
	// User is the name in the principal.
	User    string
	Request access.ACL
	// api is the name of the request's type, such as Produce.
	api string
}

// isProbe reports whether the request only inspects the cluster. With --client-config, ops sends these on its own initiative, and
// tolerates their denial. No producer or consumer needs them.
func (e Entry) isProbe() bool {
	return slices.Contains([]string{"DescribeAcls", "DescribeCluster", "DescribeLogDirs", "DescribeProducers", "DescribeTransactions", "ListPartitionReassignments", "ListTransactions"}, e.api) ||
		e.api == "DescribeConfigs" && e.Request.Resource == access.Cluster ||
		e.api == "Metadata" && slices.Contains([]string{adminapi.NoTopic, "__transaction_state"}, e.Request.Name) ||
		e.api == "DeleteTopics" && e.Request.Name == "weir deletion check" // an invalid name, which shows whether deletion is enabled
}

// Log holds the denials that one machine has logged in the last hour.
type Log struct {
	Entries []Entry
	// Logins has an element for each failed login.
	Logins []FailedLogin
	// Probes counts the denied requests that only inspect the cluster, which Entries omits.
	Probes int
	// Unreadable counts the lines that mention a denial in another format. Truncated is true if only the newest lines were read.
	Unreadable int
	Truncated  bool
}

// LoginsTruncated reports whether older failed logins may be missing.
func (l Log) LoginsTruncated() bool { return len(l.Logins) >= maxLoggedLogins }

// Read reads the denials and the failed logins from the journals of the given units.
func Read(ctx context.Context, on remote.Runner, units []string) (Log, error) {
	options := []string{"--since=-1h"}
	for _, unit := range units {
		options = append(options, "--unit="+unit)
	}
	out, err := on.Run(ctx, remote.Script{Step: "read the denials", Text: "set -- " + remote.QuoteAll(options...) + "\n" + journalScript, Root: true})
	if err != nil {
		return Log{}, err
	}
	log := Log{Truncated: true}
	for line := range strings.Lines(string(out.Stdout)) {
		line = strings.TrimSuffix(line, "\n")
		login, isLogin := parseLogin(line)
		switch entry, ok := parse(line); {
		case isLogin:
			log.Logins = append(log.Logins, login)
		case ok && entry.isProbe():
			log.Probes++
		case ok:
			log.Entries = append(log.Entries, entry)
		case line == "end":
			log.Truncated = false
		case line == "failed":
			return Log{}, fmt.Errorf("journalctl failed: %.200q", out.Stderr)
		default:
			log.Unreadable++
		}
	}
	return log, nil
}

// entryPattern matches the journal's prefix, and the message of StandardAuthorizer or of ZooKeeper mode's AclAuthorizer.
var entryPattern = regexp.MustCompile(`^(\d{1,10}\.\d{1,9}) \S+ \S+: \[[^\]]+\] INFO Principal = User:(.+?) is Denied [oO]peration = (\w+) from host = (\S+) ` +
	`on resource = (\w+):LITERAL:(.*) for request = (\w+) with resourceRefCount = \d+.* \(` + regexp.QuoteMeta(Logger) + `\)$`)

func parse(line string) (Entry, bool) {
	m := entryPattern.FindStringSubmatch(line)
	if m == nil {
		return Entry{}, false
	}
	request := access.ACL{
		Operation: known(m[3], access.Operations()...), Host: m[4],
		Resource: known(m[5], access.Topic, access.Group, access.Cluster, access.TransactionalID, "delegationToken", "user"), Name: m[6],
	}
	return Entry{journalTime(m[1]), m[2], request, m[7]}, request.Operation != "" && request.Resource != ""
}

func journalTime(seconds string) time.Time {
	sinceEpoch, _ := time.ParseDuration(seconds + "s") // it overflows in 2262
	return time.Unix(0, 0).Add(sinceEpoch).UTC()
}

// known returns the name that a word such as DESCRIBE_CONFIGS represents, or "".
func known(word string, names ...string) string {
	for _, name := range names {
		if strings.EqualFold(strings.ReplaceAll(word, "_", ""), name) {
			return name
		}
	}
	return ""
}
