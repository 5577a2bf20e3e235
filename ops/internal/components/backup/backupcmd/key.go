package backupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"weir/jobs/backup/store"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/job/backup"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

func (a commands) keygenCommand() *cobra.Command {
	return &cobra.Command{
		Use: "keygen FILE", Short: "Create an encryption key for backups, and print its id", Args: app.ExactlyOne,
		Long: `Write a new encryption key to FILE, and print its id (docs/backup-storage.md#encryption).

FILE must be new and outside the project, because a restore needs the key when the project and its
passphrase may be lost.`,
		Example: `  ops backup keygen ~/kafka-backup.key`,
		RunE: func(c *cobra.Command, args []string) error {
			file, key := args[0], store.NewKey()
			if p, err := drive.Find(app.ProjectDir()); err == nil && isBelow(file, p.Root) {
				return exit.Usage(hint.Wrap(fmt.Errorf("%s would be committed or lost together with the project", file), "choose a file outside %s", p.Root))
			}
			if err := writeKey(file, key); err != nil {
				return err
			}
			a.Console.Note("keep a copy of " + file + " in a password manager or vault; without the key, the backup cannot be restored")
			a.Console.Note(fmt.Sprintf("run `ops secret set %s%s < %s`, and list the id first in the backup's encryptionKeys", backup.SecretPrefix, key.ID(), remote.Quote(file)))
			_, err := fmt.Fprintln(c.OutOrStdout(), key.ID())
			return err
		},
	}
}

func isBelow(file, dir string) bool {
	resolve := func(path string) string {
		path, _ = filepath.Abs(path)
		resolved, _ := filepath.EvalSymlinks(path) // creating the file reports a missing directory
		return cmp.Or(resolved, path)
	}
	relative, err := filepath.Rel(resolve(dir), resolve(filepath.Dir(file)))
	return err == nil && filepath.IsLocal(relative)
}

// writeKey needs no hard links, which removable drives often do not support.
func writeKey(file string, key store.Key) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return exit.Usage(hint.Wrap(fmt.Errorf("%s already exists", file), "choose another file, because a backup may need the key in this one"))
	} else if err != nil {
		return err
	}
	_, err = f.WriteString(string(key) + "\n")
	return cmp.Or(err, f.Sync(), f.Close())
}

// addKeyFlag adds --key-file to commands that read a backup.
func (a commands) addKeyFlag(commands []*cobra.Command) {
	for _, c := range commands {
		c.Flags().Var(a.keys, "key-file", "decrypt with the key in this file instead of the service's keys; can be repeated")
	}
}

// withStoreHint adds the next step to the errors of a store that need one.
func withStoreHint(err error) error {
	switch missing, ok := errors.AsType[*store.KeyError](err); {
	case ok && missing.Needed == store.NoKey:
		return hint.Wrap(err, "omit --key-file for an unencrypted backup; otherwise see docs/backup-storage.md#encrypt-an-existing-backup")
	case ok:
		return hint.Wrap(err, "pass that key or a newer one with --key-file (docs/backup-storage.md#encryption)")
	case errors.Is(err, store.ErrArchived):
		return hint.Wrap(err, "restore the archived objects in S3, and remove the lifecycle rule (docs/backup-storage.md#lifecycle-rules)")
	}
	return err
}
