package cluster

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

func TestPlainLog_RewritesAuthErrors(t *testing.T) {
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: PlainLog}))
	log.Error("stopped", "error", fmt.Errorf("ask b:1 about topic t: %w", sarama.ErrTopicAuthorizationFailed))
	log.Warn("waiting", "because", "remote error: tls: unknown certificate authority", "for", 3)
	for _, want := range []string{`error="ask b:1 about topic t: not allowed to use this topic"`, "the broker refuses the job's certificate, which is of another authority", "for=3"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s\nlacks %s", out.String(), want)
		}
	}
}
