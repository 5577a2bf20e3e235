package adminapi

import (
	"crypto/x509"
	"fmt"
	"testing"

	"github.com/IBM/sarama"
)

func TestHumanize(t *testing.T) {
	for want, err := range map[string]error{
		"kafka: x: not authorized to access this topic":                        fmt.Errorf("kafka: x: %w", sarama.ErrTopicAuthorizationFailed),
		"broker at a:1: the server's certificate is signed by an untrusted CA": fmt.Errorf("broker at a:1: %w", x509.UnknownAuthorityError{}),
		"user shop at a:1: invalid username or password":                       fmt.Errorf("user shop at a:1: %w", sarama.ErrSASLAuthenticationFailed),
		"broker 1: no route to host":                                           fmt.Errorf("broker 1: no route to host"),
	} {
		if got := Humanize(err.Error()); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
