package cluster

import (
	"log/slog"
	"strings"

	"github.com/IBM/sarama"
)

// words has what libraries say where a broker refuses a job, and what a person understands. Among texts
// that begin alike, the longest comes first.
var authErrorMessages = strings.NewReplacer(
	"remote error: tls: unknown certificate authority", "the broker refuses the job's certificate, which is of another authority",
	"remote error: tls: unknown certificate", "the broker refuses the job's certificate, which has expired or is of another authority",
	"remote error: tls: bad certificate", "the broker refuses the job's certificate, which has expired or is of another authority",
	"remote error: tls: certificate required", "the broker asks for a certificate",
	"x509: certificate signed by unknown authority", "the broker has a certificate of another authority",
	sarama.ErrSASLAuthenticationFailed.Error(), "wrong user name or password",
	sarama.ErrTopicAuthorizationFailed.Error(), "not allowed to use this topic",
	sarama.ErrGroupAuthorizationFailed.Error(), "not allowed to use this consumer group",
	sarama.ErrTransactionalIDAuthorizationFailed.Error(), "not allowed to use this transactional id",
	sarama.ErrClusterAuthorizationFailed.Error(), "not allowed to do this in the cluster",
)

// PlainLog has a log say in plain words why a broker refuses a job.
func PlainLog(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		a.Value = slog.StringValue(authErrorMessages.Replace(err.Error()))
	} else if a.Value.Kind() == slog.KindString {
		a.Value = slog.StringValue(authErrorMessages.Replace(a.Value.String()))
	}
	return a
}
