package cluster

import (
	"log/slog"
	"strings"

	"github.com/IBM/sarama"
)

// authErrorMessages replaces cryptic TLS, authentication and authorization errors from libraries with readable
// messages. If one string is a prefix of another, the longer one must come first.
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

// PlainLog is a slog ReplaceAttr function that rewrites authentication and authorization errors into readable
// messages.
func PlainLog(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		a.Value = slog.StringValue(authErrorMessages.Replace(err.Error()))
	} else if a.Value.Kind() == slog.KindString {
		a.Value = slog.StringValue(authErrorMessages.Replace(a.Value.String()))
	}
	return a
}
