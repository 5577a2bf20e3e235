package kafkaclient

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

func TestPlainLog_RewritesAuthErrors(t *testing.T) {
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: ReadableAuthErrors}))
	log.Error("stopped", "error", fmt.Errorf("ask b:1 about topic t: %w", sarama.ErrTopicAuthorizationFailed))
	log.Warn("waiting", "because", "remote error: tls: unknown certificate authority", "for", 3)
	for _, want := range []string{`error="ask b:1 about topic t: not authorized to access the topic"`, "the broker rejected the job's certificate because it is signed by an untrusted CA", "for=3"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s\nlacks %s", out.String(), want)
		}
	}
}
