package store_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/store"
	"weir/jobs/backup/writer"
)

// keys returns a fixed key for each of the letters a to f, and NoKey for a hyphen.
func keys(letters string) (all []store.Key) {
	for _, letter := range letters {
		key := store.Key("WEIR-BACKUP-KEY-" + strings.Repeat(string(letter), 64))
		if letter == '-' {
			key = store.NoKey
		}
		all = append(all, key)
	}
	return all
}

func id(letter string) string { return keys(letter)[0].ID() }

// history restarts the service with each list of keys, and stores a record each time.
func history(t *testing.T, lists string) *backuptest.Backup {
	b := backuptest.New()
	b.Create("orders", 1, nil)
	for list := range strings.FieldsSeq(lists) {
		b.Use(store.Encrypt(b.Store, keys(list)...))
		b.Produce("orders", "confidential "+list)
		b.Checkpoint(t)
	}
	return b
}

func TestEncrypt_NewestKeyRestoresEverything(t *testing.T) {
	for _, lists := range []string{"a a", "a ba b cb c", "- a- a ba b", "a ba cb ac b"} {
		t.Run(lists, func(t *testing.T) {
			b := history(t, lists)
			b.WantRestored(t, store.Decrypt(b.Store, keys(lists[len(lists)-1:])...), "orders")
			for name, object := range b.Store.Objects {
				if readable := bytes.Count(object, []byte("confidential")); readable > bytes.Count(object, []byte("confidential -")) || bytes.Contains(object, []byte("WEIR-BACKUP-KEY")) {
					t.Errorf("%s has plaintext: %q", name, object)
				}
			}
		})
	}
}

func TestEncrypt_WriterWithoutTheKeyChangesNothing(t *testing.T) {
	for _, c := range []struct{ name, history, given, want string }{
		{"no key", "a", "", "encrypted with " + id("a") + ", but no encryption key"},
		{"no key after unencrypted objects", "- a-", "", "encrypted with " + id("a")},
		{"another key", "a", "b", "needs " + id("a") + ", but got " + id("b")},
		{"a replaced key", "a ba", "a", "needs " + id("b")},
		{"a skipped key", "a ba", "ca", "needs " + id("b")},
		{"unencrypted", "-", "a", "is not encrypted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := history(t, c.history)
			before := maps.Clone(b.Store.Objects)
			b.Use(store.Encrypt(b.Store, keys(c.given)...))
			if _, err := writer.Open(t.Context(), b.Options); !strings.Contains(fmt.Sprint(err), c.want) || archive.IsDamaged(err) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if !maps.EqualFunc(before, b.Store.Objects, bytes.Equal) {
				t.Error("the writer changed the destination")
			}
		})
	}
}

func TestDecrypt_DetectsEveryChange(t *testing.T) {
	const name = "checkpoints/0000000/001"
	b := history(t, "a")
	original := b.Store.Objects[name]
	read := func(object []byte) error {
		b.Store.Objects[name] = object
		_, err := b.Archive.Checkpoint(t.Context(), 1)
		return err
	}
	withChecksum := func(object []byte) []byte {
		body := slices.Clone(object[:max(0, len(object)-4)])
		return binary.BigEndian.AppendUint32(body, store.Checksum(name, body))
	}
	for i := range len(original) - 4 {
		flipped := slices.Clone(original)
		flipped[i] ^= 1
		for _, object := range [][]byte{flipped, original[:i]} {
			if err := read(object); !archive.IsDamaged(err) {
				t.Errorf("byte %d: got %v, want damage", i, err)
			}
			if read(withChecksum(object)) == nil {
				t.Errorf("byte %d: a change with a matching checksum was accepted", i)
			}
		}
	}
	if err := read(withChecksum(b.Store.Objects["checkpoints/0000000/002"])); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("a renamed object: got %v", err)
	}
	if err := read(history(t, "-").Store.Objects[name]); !errors.As(err, new(*store.KeyError)) {
		t.Errorf("an unencrypted object: got %v", err)
	}
}

func TestEncrypt_RepairsWrappedKey(t *testing.T) {
	b := history(t, "a ba")
	b.Store.Damage("keys/" + id("b") + "/" + id("a"))
	newest := archive.Archive{Store: store.Decrypt(b.Store, keys("b")...)}
	if _, err := newest.Checkpoint(t.Context(), 1); !strings.Contains(fmt.Sprint(err), "needs "+id("a")) || archive.IsDamaged(err) {
		t.Errorf("got %v, want the id of the old key", err)
	}
	b.Use(store.Encrypt(b.Store, keys("ba")...))
	b.Checkpoint(t)
	b.WantRestored(t, newest.Store, "orders")
}

// An older service would skip damaged checkpoints, and continue without encryption.
func TestEncrypt_IsNewerFormatForOlderReleases(t *testing.T) {
	if _, _, err := (archive.Archive{Store: history(t, "- a-").Store}).Head(t.Context()); !errors.Is(err, archive.ErrVersion) {
		t.Errorf("got %v", err)
	}
}

func TestEncrypt_ConcurrentObjectsShareNeitherBufferNorSalt(t *testing.T) {
	raw := backuptest.New().Store
	s := store.Encrypt(raw, keys("ba")...)
	var wg sync.WaitGroup
	for i := range 4 {
		wg.Go(func() {
			for n, size := range []int{1 << 20, 0, 1<<20 + 9000, 1 << 20} {
				name, want := fmt.Sprint(i, "/", n), bytes.Repeat([]byte{byte(i)}, size)
				err := s.Create(t.Context(), name, want)
				if got, failed := s.Get(t.Context(), name); errors.Join(err, failed) != nil || !bytes.Equal(got, want) {
					t.Errorf("%s: read %d other bytes: %v, %v", name, len(got), err, failed)
				}
			}
		})
	}
	wg.Wait()
	salts := map[string]bool{}
	for _, object := range raw.Objects {
		salts[string(object[32:64])] = true
	}
	if len(salts) != len(raw.Objects) {
		t.Errorf("%d objects have %d salts", len(raw.Objects), len(salts))
	}
}
