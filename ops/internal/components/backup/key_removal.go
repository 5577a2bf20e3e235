package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// jobWarnings warns about each backup that the declared keys cannot read.
func jobWarnings(ctx context.Context, s *opsconn.Session, declared inventory.Cluster) []string {
	return keyWarnings(s.Cluster.Backups, declared.Backups, func(b inventory.Backup) error {
		ctx, cancel := timeout.Limit(ctx, 2*queryTimeout)
		defer cancel()
		_, err := OpenDeclared(ctx, s, b)
		return err
	})
}

// keyWarnings opens a backup with the keys that remain, because a new key replaces the old ones only once the service has used it.
func keyWarnings(applied, declared []inventory.Backup, open func(inventory.Backup) error) (warnings []string) {
	for _, b := range applied {
		var kept, removed []string
		for _, id := range b.EncryptionKeys {
			if slices.ContainsFunc(declared, func(d inventory.Backup) bool { return slices.Contains(d.EncryptionKeys, id) }) {
				kept = append(kept, id)
			} else if id != store.NoKey {
				removed = append(removed, id)
			}
		}
		if len(removed) == 0 {
			continue
		}
		b.EncryptionKeys = kept
		var consequence string
		switch err := open(b); {
		case err == nil, errors.Is(err, archive.ErrEmpty):
			continue
		case errors.As(err, new(*store.KeyError)), len(kept) == 0:
			consequence = "and no remaining key can read the backup in " + locationOf(b)
		default:
			consequence = "and it is unknown whether the remaining keys can read it: " + table.Clean(hint.Message(err))
		}
		warnings = append(warnings, fmt.Sprintf("this change removes %s from backup %s, %s\n%s", phrase.List(removed), b.Name, consequence,
			hint.Line(fmt.Sprintf("first check your own copy of the key with `ops backup verify %s --key-file FILE` (docs/backup-storage.md#rotate-the-key)", b.Name))))
	}
	return warnings
}
