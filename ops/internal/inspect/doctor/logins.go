package doctor

import (
	"fmt"

	"weir/ops/internal/access/denial"
	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
)

const (
	loginsSubject = "logins"
	loginsAdvice  = "correct the client at each address (docs/users.md#authentication-and-authorization-errors)"
	scramAdvice   = "check the client's password and mechanism, and that any librdkafka is 2.6.1 or newer " +
		"(docs/clients.md#kcat-and-older-librdkafka-clients)"
)

// addFailedLogins records advice for the failed logins in the machines' journals, apart from those of ops verify.
func (r *Report) addFailedLogins(k inventory.Kafka, machines []status.Machine, journals []denial.Log) {
	var all []denial.FailedLogin
	for i, log := range journals {
		if log.LoginsTruncated() {
			r.Skip("cluster", loginsSubject,
				fmt.Sprintf("only the newest %d failures on %s were read", len(log.Logins), machines[i].Name))
		}
		if k.TLS != nil {
			log.Logins = denial.WithoutChecks(log.Logins, k.TLS.BrokersPort, k.TLS.Port)
		}
		all = append(all, log.Logins...)
	}
	shown, omitted := denial.SummarizeLogins(all)
	r.FailedLogins = shown
	for _, l := range shown {
		advice := loginsAdvice
		if l.WrongCredentials() {
			advice = scramAdvice
		}
		r.Advise("cluster", loginsSubject, l.String(), advice)
	}
	if omitted > 0 {
		r.Advise("cluster", loginsSubject, fmt.Sprintf("%d more were omitted; see `ops logs`", omitted), "")
	}
}
