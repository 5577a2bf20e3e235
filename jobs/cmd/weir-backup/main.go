// Command weir-backup continuously copies Kafka topics to a directory or to S3. See package service.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"weir/jobs/backup/service"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	code := service.Main(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}
