package backup

import (
	"errors"
	"strings"
	"testing"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/store"
	"weir/provision/inventory"
)

func TestKeyWarnings(t *testing.T) {
	const unreadable = "no remaining key can read the backup in m1:/backup"
	keys := map[rune]store.Key{'a': store.NewKey(), 'b': store.NewKey(), '-': store.NoKey}
	parse := func(letters string) (all []store.Key, ids []string) {
		for _, letter := range letters {
			all, ids = append(all, keys[letter]), append(ids, keys[letter].ID())
		}
		return all, ids
	}
	for _, c := range []struct {
		// Each letter is a key. The service has written with the keys in used.
		name, used, applied, declared string
		unreachable                   bool
		want                          string
	}{
		{"unchanged", "a", "a", "a", false, ""},
		{"only key", "a", "a", "", false, unreadable},
		{"only key of an unreachable backup", "a", "a", "", true, unreadable},
		{"replaced without a rotation", "a", "a", "b", false, unreadable},
		{"rotation begins", "a", "a", "ba", false, ""},
		{"rotation ends", "ba", "ba", "b", false, ""},
		{"new key was never used", "a", "ba", "b", false, unreadable},
		{"new key is removed", "ba", "ba", "a", false, unreadable},
		{"unused key is removed", "a", "ba", "a", false, ""},
		{"none is removed", "a-", "a-", "a", false, ""},
		{"unreachable", "ba", "ba", "b", true, "it is unknown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := backuptest.New()
			used, _ := parse(c.used)
			b.Use(store.Encrypt(b.Store, used...))
			b.Checkpoint(t)
			backups := func(letters string) []inventory.Backup {
				_, ids := parse(letters)
				return []inventory.Backup{{Name: "main", Machine: "m1", To: "/backup", EncryptionKeys: ids}}
			}
			got := strings.Join(keyWarnings(backups(c.applied), backups(c.declared), func(kept inventory.Backup) error {
				if c.unreachable {
					return errors.New("unreachable")
				}
				var remaining []store.Key
				for _, id := range kept.EncryptionKeys {
					for _, key := range keys {
						if key.ID() == id {
							remaining = append(remaining, key)
						}
					}
				}
				_, _, err := archive.Archive{Store: store.Decrypt(b.Store, remaining...)}.Head(t.Context())
				return err
			}), "\n")
			if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
