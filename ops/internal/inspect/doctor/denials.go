package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/access/denial"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/machines/logs"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/loglevel"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const denialsSubject = "denials"

// DeniedRequests records advice for the requests that were denied in the last hour, and still would be, and
// for failed logins. They are not problems of the cluster, and any client could otherwise change the exit code.
func (r *Report) DeniedRequests(ctx context.Context, s *opsconn.Session, machines []status.Machine) {
	if k := s.Cluster.Kafka; k == nil || !k.Closed() && len(k.Listeners) == 0 || r.failed("cluster", "brokers", "id") {
		return
	}
	ctx, cancel := timeout.Limit(ctx, machineTimeout+clusterTimeout)
	defer cancel()
	before := len(r.Findings)
	journals, errs := parallel.Try(machines, func(m status.Machine) (denial.Log, error) { return denialsOn(ctx, s, m) })
	defer r.addFailedLogins(*s.Cluster.Kafka, machines, journals)
	entries, probes := r.collectDenials(machines, journals, errs)
	if len(entries) > 0 {
		bindings, err := acl.List(ctx, s, "")
		if err != nil {
			r.Skip("cluster", denialsSubject, "cannot compare the denials with the ACLs: "+err.Error())
			return
		}
		r.addDenials(denial.Summarize(entries, bindings, s.Cluster.Users))
	}
	if probes > 0 {
		r.add("cluster", denialsSubject, OK, "omitted "+phrase.Count(probes, "request")+" that no producer or consumer needs (docs/users.md#denied-requests)", "")
	} else if len(r.Findings) == before {
		r.add("cluster", denialsSubject, OK, "no unresolved authorization failures in the last hour", "")
	}
}

// collectDenials joins the journals of the brokers, and of the controllers, which authorize the requests that brokers
// forward.
func (r *Report) collectDenials(
	machines []status.Machine, journals []denial.Log, errs []error,
) (entries []denial.Entry, probes int) {
	for i, log := range journals {
		name := machines[i].Name
		if errs[i] != nil {
			r.Skip("cluster", denialsSubject, "unknown on "+name+": "+errs[i].Error())
		}
		if log.Truncated {
			r.Skip("cluster", denialsSubject, "the journal on "+name+" is too long, so only its newest lines were read")
		}
		if log.Unreadable > 0 {
			r.Skip("cluster", denialsSubject, fmt.Sprintf("cannot parse %s on %s; see `ops logs %[2]s`", phrase.Count(log.Unreadable, "line"), name))
		}
		entries, probes = append(entries, log.Entries...), probes+log.Probes
	}
	return entries, probes
}

// denialsOn returns an error along with the denials if the machine's broker does not log new ones.
func denialsOn(ctx context.Context, s *opsconn.Session, m status.Machine) (denial.Log, error) {
	units := slices.Concat(logs.Declared(s.Cluster, m.Name, inventory.KafkaService), logs.Declared(s.Cluster, m.Name, inventory.ControllerService))
	switch {
	case len(units) == 0:
		return denial.Log{}, nil
	case !m.Reachable:
		return denial.Log{}, errors.New("the machine is unreachable")
	}
	log, err := denial.Read(ctx, s.On(m.Name), units)
	running := slices.ContainsFunc(m.Services, func(v status.Service) bool { return v.Component == inventory.KafkaService && !v.Down() })
	if err != nil || !running {
		return log, err
	}
	levels, err := opsconn.WithBroker(ctx, s, m.Name, loglevel.Node{ID: s.Cluster.Kafka.Brokers[m.Name]}.Running)
	if level := levels[denial.Logger]; slices.Contains([]string{"WARN", "ERROR", "FATAL", "OFF"}, level) {
		err = fmt.Errorf("%s is at %s; set it to INFO in kafka.logLevels", denial.Logger, level)
	}
	return log, err
}

func (r *Report) addDenials(all []denial.Denial, omitted int) {
	r.Denials = all
	for _, d := range all {
		found := d.String()
		if d.Reason != "" {
			found += "; " + d.Reason
		}
		r.Advise("cluster", denialsSubject, found, "")
	}
	if omitted > 0 {
		r.Advise("cluster", denialsSubject, fmt.Sprintf("%d more were omitted; see `ops logs`", omitted), "")
	}
}

// grants returns the advice that would allow the denied requests.
func grants(all []denial.Denial) string {
	section := denial.Grants(all)
	if section == "" {
		return ""
	}
	return "cluster denials: a client can forge these entries, so ask each user's owner; to allow the requests, add to these lists and run `ops up`:\n" + section
}
