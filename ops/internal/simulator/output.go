package simulator

import (
	"context"
	"log/slog"
	"sync"
)

// output collects the output of one command, except its error.
type output struct {
	mu       sync.Mutex
	warnings []string
	// progress holds the other lines.
	progress []string
}

func (o *output) warn(text string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.warnings = append(o.warnings, text)
}

type outputKey struct{}

// logHandler sends the provider's messages to the output in their context. Without an engine, the provider logs to the
// default logger.
type logHandler struct{}

func (logHandler) Enabled(context.Context, slog.Level) bool { return true }
func (h logHandler) WithAttrs([]slog.Attr) slog.Handler     { return h }
func (h logHandler) WithGroup(string) slog.Handler          { return h }

func (logHandler) Handle(ctx context.Context, r slog.Record) error {
	o, known := ctx.Value(outputKey{}).(*output)
	switch {
	case !known:
	case r.Level >= slog.LevelWarn:
		o.warn(r.Message)
	default:
		o.mu.Lock()
		defer o.mu.Unlock()
		o.progress = append(o.progress, r.Message)
	}
	return nil
}
