package kafkaclient

import (
	"log/slog"
	"strings"

	"github.com/IBM/sarama"
)

// authErrorMessages replaces cryptic TLS, authentication and authorization errors from libraries with readable
// messages. If one string is a prefix of another, the longer one must come first.
var authErrorMessages = strings.NewReplacer(
	"remote error: tls: unknown certificate authority", "the broker rejected the job's certificate because it is signed by an untrusted CA",
	"remote error: tls: unknown certificate", "the broker rejected the job's certificate because it has expired or is signed by an untrusted CA",
	"remote error: tls: bad certificate", "the broker rejected the job's certificate because it has expired or is signed by an untrusted CA",
	"remote error: tls: certificate required", "the broker requires a client certificate",
	"x509: certificate signed by unknown authority", "the broker's certificate is signed by an untrusted CA",
	sarama.ErrSASLAuthenticationFailed.Error(), "authentication failed: invalid username or password",
	sarama.ErrTopicAuthorizationFailed.Error(), "not authorized to access the topic",
	sarama.ErrGroupAuthorizationFailed.Error(), "not authorized to access the consumer group",
	sarama.ErrTransactionalIDAuthorizationFailed.Error(), "not authorized to use the transactional id",
	sarama.ErrClusterAuthorizationFailed.Error(), "not authorized to perform this cluster operation",
)

// ReadableAuthErrors is a slog ReplaceAttr function that rewrites authentication and authorization errors into readable
// messages.
func ReadableAuthErrors(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		a.Value = slog.StringValue(authErrorMessages.Replace(err.Error()))
	} else if a.Value.Kind() == slog.KindString {
		a.Value = slog.StringValue(authErrorMessages.Replace(a.Value.String()))
	}
	return a
}
