// Package backup adds the backups to the ops commands, and defines ops backup.
package backup

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"weir/jobs/backup/client"
	"weir/ops/internal/app"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/job/backup"
	"weir/provision/remote/timeout"
)

// Descriptor describes the backups to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: backup.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return len(c.Backups) > 0 },
		Check:      &descriptor.Check{Title: "backups are running and up to date", Limit: checkLimit, Layer: descriptor.Processing, Run: check},
		Commands:   descriptor.Commands{"backup": command}, TopicNotes: topicNotes, JobWarnings: jobWarnings,
	}
}

type commands struct {
	*app.App
	keys *keyFiles
}

func command(application *app.App) *cobra.Command {
	a := commands{application, new(keyFiles)}
	c := app.Subcommands(&cobra.Command{
		Use: "backup", Short: "List, verify and restore the backups of topics",
		Long: `List, verify and restore the backups of topics (docs/backups.md).

BACKUP is the name of a declared backup, and can be omitted if there is only one. It can also be a
location: an s3:// URL, the path of a directory on this host, or MACHINE:/PATH. For a URL, the
credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials. The
location of an encrypted backup also needs --key-file.`,
	}, a.listCommand(), a.verifyCommand(), a.restoreCommand(), a.drillCommand())
	a.keys.addTo(c.Commands())
	c.AddCommand(a.keygenCommand())
	return c
}

// requestTimeout limits a request to Kafka. The commands have no overall timeout, because they can transfer terabytes.
const requestTimeout = 30 * time.Second

func kafkaClient(ctx context.Context, s *opsconn.Session) (c *client.Client, closePool func(), _ error) {
	if err := s.RequireFeature(app.AdminFeatures); err != nil {
		return nil, nil, err
	}
	config := s.Config()
	config.Net.ReadTimeout = timeout.Scaled(ctx, requestTimeout)
	pool := client.NewPool(config)
	return client.New(pool, s.Cluster.Bootstrap()), pool.Close, nil
}

// progressInterval is the minimum time between two lines of progress.
const progressInterval = 5 * time.Second

// startProgress returns a function that reports the progress of a long command, and may be called often.
func (a commands) startProgress(what string) (report func(text string), end func()) {
	last := a.Console.Now()
	return func(text string) {
		if now := a.Console.Now(); now.Sub(last) >= progressInterval || !a.Console.Live {
			last = now
			a.Console.Progress(text)
		}
	}, a.Console.NewProgress().StartHeartbeat(what)
}
