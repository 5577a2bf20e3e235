// Package backupcmd defines ops backup.
package backupcmd

import (
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/backup"
)

type commands struct {
	*app.App
	keys *backup.KeyFiles
}

// Command returns ops backup.
func Command(application *app.App) *cobra.Command {
	a := commands{application, new(backup.KeyFiles)}
	c := app.Subcommands(&cobra.Command{
		Use: "backup", Short: "List, verify and restore the backups of topics",
		Long: `List, verify and restore the backups of topics (docs/backups.md).

BACKUP is the name of a declared backup, and can be omitted if there is only one. It can also be a
location: an s3:// URL, the path of a directory on this host, or MACHINE:/PATH. For a URL, the
credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials. The
location of an encrypted backup also needs --key-file.`,
	}, a.listCommand(), a.verifyCommand(), a.restoreCommand(), a.drillCommand())
	a.addKeyFlag(c.Commands())
	c.AddCommand(a.keygenCommand())
	return c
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
