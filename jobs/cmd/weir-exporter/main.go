// Command weir-exporter exports Kafka cluster metrics to Prometheus. See package exporter.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"weir/jobs/internal/exporter"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	code := exporter.Main(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}
