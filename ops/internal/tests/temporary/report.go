package temporary

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/access/denial"
	"weir/ops/internal/machines/logs"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// logLines is the number of lines that a report shows for each broker.
const logLines = 30

// reporter writes text about some machines.
type reporter func(ctx context.Context, out *strings.Builder, s *opsconn.Session, machines []string)

// report returns the text that write produces about the cluster's machines.
func (c *cluster) report(ctx context.Context, write reporter) (string, error) {
	s, err := c.connect(ctx)
	if err != nil {
		return "", err
	}
	defer s.Close()
	var out strings.Builder
	write(ctx, &out, s, c.Machines)
	return out.String(), nil
}

// latest selects the brokers' latest lines during this run. The machines are containers, and share this host's clock.
func (c *cluster) latest(lines int) logs.Query {
	q := logs.Query{Machines: c.Machines, Lines: lines, Units: func(string) []string { return []string{kafka.Unit} }}
	if !c.since.IsZero() {
		q.Since = fmt.Sprintf("@%d.%06d", c.since.Unix(), c.since.Nanosecond()/1000)
	}
	return q
}

func (c *cluster) brokerLogs(lines int) reporter {
	return func(ctx context.Context, out *strings.Builder, s *opsconn.Session, _ []string) {
		entries, _, failed := logs.Read(ctx, s, c.latest(lines))
		for _, e := range entries {
			fmt.Fprintf(out, "%s: %s\n", e.Machine, remote.Plain(e.Message))
		}
		for _, f := range failed {
			fmt.Fprintf(out, "%s: the log is unavailable: %s\n", f.Machine, remote.Reason(f.Err))
		}
	}
}

// deniedRequests compares the denials with the declared ACLs, because a test may have left the cluster unavailable.
func (c *cluster) deniedRequests(ctx context.Context, out *strings.Builder, s *opsconn.Session, machines []string) {
	if !s.Cluster.Kafka.Closed() {
		return
	}
	var entries []denial.Entry
	journals, errs := parallel.Try(machines, func(name string) (denial.Log, error) { return denial.Read(ctx, s.On(name), []string{kafka.Unit}) })
	for i, log := range journals {
		if entries = append(entries, log.Entries...); errs[i] != nil {
			fmt.Fprintf(out, "%s: its denied requests are unknown: %s\n", machines[i], remote.Reason(errs[i]))
		}
	}
	entries = slices.DeleteFunc(entries, func(e denial.Entry) bool { return e.Time.Before(c.since) })
	var bindings []acl.Binding
	for _, u := range s.Cluster.Users {
		for _, a := range u.ACLs {
			bindings = append(bindings, acl.Binding{User: u.KafkaName(), ACL: a})
		}
	}
	denials, omitted := denial.Summarize(entries, bindings, s.Cluster.Users)
	writeDenials(out, denials, omitted, s.Cluster.Topics)
	c.failedLogins(out, machines, journals)
	for _, u := range s.Cluster.Users {
		if u.Name == c.User && !slices.ContainsFunc(u.ACLs, allowsProducerID) {
			fmt.Fprintf(out, "only if a producer failed with CLUSTER_AUTHORIZATION_FAILED, which Kafka does not log: "+
				"%s has no write permission; list the producer's topics under that user's key write\n", u.Name)
		}
	}
}

func (c *cluster) failedLogins(out *strings.Builder, machines []string, journals []denial.Log) {
	refused := func(l denial.FailedLogin) bool { return l.WrongCredentials() && !l.Last.Before(c.since) }
	for i, log := range journals {
		if slices.ContainsFunc(log.Logins, refused) {
			fmt.Fprintf(out, "%s refused a login; check the password, and that any librdkafka is 2.6.1 or newer "+
				"(docs/clients.md#kcat-and-older-librdkafka-clients)\n", machines[i])
			return
		}
	}
}

// allowsProducerID reports whether an ACL authorizes InitProducerId without a transactional ID (KIP-679).
func allowsProducerID(a access.ACL) bool {
	needed, applies := map[string]string{access.Topic: access.Write, access.Cluster: "IdempotentWrite"}[a.Resource]
	return applies && !a.Deny && (a.Operation == needed || a.Operation == "All")
}

// writeDenials does not indent the grants, because the user may be declared in a team's file or in a stack file.
func writeDenials(out *strings.Builder, denials []denial.Denial, omitted int, declared []inventory.Topic) {
	for _, d := range denials {
		reason, _, _ := strings.Cut(d.Reason, "; ") // the rest is a command for a cluster that remains
		if reason == "" && d.Resource == access.Topic && !slices.ContainsFunc(declared, func(t inventory.Topic) bool { return t.Name == d.Name }) {
			reason = "no such topic is declared"
		}
		fmt.Fprintln(out, strings.TrimSuffix(d.String()+"; "+reason, "; "))
	}
	if omitted > 0 {
		fmt.Fprintf(out, "%d more denials were omitted\n", omitted)
	}
	if section := denial.GrantsToProceed(denials); section != "" {
		out.WriteString(strings.ReplaceAll("to allow these requests, merge these entries into the user's existing lists:\n"+section, "\n    ", "\n"))
	}
}
