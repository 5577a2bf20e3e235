//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/store"
)

const storagePort = 21400

// TestBackup_VersionedBuckets_Soak uses a real S3 server and the in-memory broker.
func TestBackup_VersionedBuckets_Soak(t *testing.T) {
	s3 := startSeaweedFS(t, storagePort)
	err := errors.Join(s3.EnableVersioning(t.Context(), "backups"), s3.MakeBucket(t.Context(), "locked", minio.MakeBucketOptions{ObjectLocking: true}),
		s3.SetObjectLockConfig(t.Context(), "locked", new(minio.Compliance), new(uint(1)), new(minio.Days)))
	if err != nil {
		t.Fatal(err)
	}
	for _, bucket := range []string{"backups", "locked"} {
		t.Run(bucket, func(t *testing.T) {
			location, key := fmt.Sprintf("s3://%s/prod?endpoint=%s", bucket, s3.EndpointURL()), store.NewKey()
			destination, err := store.Open(location, store.S3Options{AccessKeyID: s3AccessKey, SecretAccessKey: s3SecretKey})
			if err != nil {
				t.Fatal(err)
			}
			b := backUpUntilExpiry(t, destination, key)
			b.WantRestored(t, store.Decrypt(destination, key), "orders")
			p, keyFile := newTestProject(t), newFile(t, "key", string(key))
			p.mustOps(t, 0, "backup", "verify", location, "--key-file", keyFile)

			before := time.Now().Truncate(time.Second).Add(time.Second)
			eventually(t, "versions get a later timestamp", func() bool { return time.Since(before) > time.Second })
			deleteBackup(t, s3, bucket)
			wantAll(t, p.mustOps(t, 1, "backup", "list", location).all(), "no backup was found")
			dir := copyVersions(t, s3, bucket, before)
			p.mustOps(t, 0, "backup", "verify", dir, "--key-file", keyFile)
			b.WantRestored(t, store.Decrypt(store.Dir(dir), key), "orders")
		})
	}
}

// backUpUntilExpiry also restarts the writer once, with a rotation to the given key.
func backUpUntilExpiry(t *testing.T, destination store.Store, key store.Key) *backuptest.Backup {
	b, old := backuptest.New(), store.NewKey()
	b.Options.Keep = 8 * time.Second
	b.Create("orders", 1, nil)
	for _, keys := range [][]store.Key{{old}, {key, old}} {
		b.Use(store.Encrypt(destination, keys...))
		for i := range 10 {
			b.Produce("orders", fmt.Sprint(keys, i))
			if b.Checkpoint(t); b.Writer.Status().Problem != nil {
				t.Fatal(b.Writer.Status().Problem)
			}
		}
	}
	if _, err := destination.Get(t.Context(), "checkpoints/0000000/001"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the first checkpoint has not expired: %v", err)
	}
	return b
}

// deleteBackup overwrites and deletes each object. The locked bucket must refuse to delete its version.
func deleteBackup(t *testing.T, s3 *minio.Client, bucket string) {
	for o := range s3.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Recursive: true, WithVersions: true}) {
		if o.IsDeleteMarker {
			continue
		}
		_, err := s3.PutObject(t.Context(), bucket, o.Key, strings.NewReader("x"), 1, minio.PutObjectOptions{SendContentMd5: true})
		if err := errors.Join(o.Err, err, s3.RemoveObject(t.Context(), bucket, o.Key, minio.RemoveObjectOptions{})); err != nil {
			t.Fatalf("%s: %v", o.Key, err)
		}
		if bucket == "locked" && s3.RemoveObject(t.Context(), bucket, o.Key, minio.RemoveObjectOptions{VersionID: o.VersionID}) == nil {
			t.Errorf("deleting a locked version of %s: got no error, want one", o.Key)
		}
	}
}

// copyVersions runs the manual's command.
func copyVersions(t *testing.T, s3 *minio.Client, bucket string, at time.Time) (dir string) {
	dir = t.TempDir()
	config := fmt.Sprintf("[remote]\ntype = s3\nprovider = SeaweedFS\nendpoint = %s\naccess_key_id = %s\nsecret_access_key = %s\n", s3.EndpointURL(), s3AccessKey, s3SecretKey)
	rclone := exec.CommandContext(t.Context(), filepath.Join(repositoryOf(t), "bin/rclone/bin/rclone"),
		"copy", "--s3-version-at", at.UTC().Format(time.RFC3339), "remote:"+bucket+"/prod", dir, "--config", newFile(t, "rclone.conf", config))
	if out, err := rclone.CombinedOutput(); err != nil {
		t.Fatalf("rclone: %v\n%s", err, out)
	}
	return dir
}

func TestBackup_Encryption_Soak(t *testing.T) {
	c, dir := newBackupCluster(t, stackName, "172.30.218", 1), t.TempDir()
	keygen := func(name string) string {
		return strings.TrimSpace(c.mustOps(t, 0, "backup", "keygen", filepath.Join(dir, name)).stdout)
	}
	old, next := keygen("old"), keygen("next")
	up := func(main, local string) string {
		return c.up(t, fmt.Sprintf(`backups:
      - {name: main, topics: [".*"], exclude: [".*table"], to: /srv/main, interval: 3s, encryptionKeys: [%s]}
      - {name: local, topics: [orders], to: /srv/local, interval: 3s, encryptionKeys: [%s]}
  weir:backup.%s: {file: %[5]s/old}
  weir:backup.%[4]s: {file: %[5]s/next}`, main, local, old, next, dir))
	}
	write := func(round int) {
		c.mustTransact(t, 5*round) // without compression
		for _, name := range []string{"main", "local"} {
			c.await(t, 0, "backup verify --live -o json "+name, fmt.Sprintf(`"compared": %d`, 80*round))
		}
	}
	wantNone(t, up(old, ""), "WEIR-BACKUP-KEY")
	c.createTopics(t)
	write(1)
	t.Run("excluded topic", func(t *testing.T) { wantNone(t, c.run(t, 0, "backup list main"), "orders.table") })

	up(next, next+", none")
	t.Run("the previous key is not listed", func(t *testing.T) {
		c.await(t, 10, "verify --only backup", "needs "+old)
		wantNone(t, on(t, c.machine(1), "ls /etc/weir/job-backup-main"), old)
	})
	wantNone(t, up(next+", "+old, next+", none"), "WEIR-BACKUP-KEY", "restarts weir-kafka")
	write(2)

	t.Run("no plaintext", func(t *testing.T) {
		found := on(t, c.machine(1), "grep -rao -e first5-2 -e first10-2 /srv/main /srv/local; journalctl -u 'weir-job-*' | grep WEIR-BACKUP-KEY || true")
		wantAll(t, found, "first5-2")
		wantNone(t, found, "/srv/main", "first10-2", "WEIR-BACKUP-KEY")
		if out, _ := exec.Command("grep", "-rlE", "WEIR-BACKUP-KEY-[0-9a-f]{64}", filepath.Join(c.dir, ".weir")).CombinedOutput(); len(out) > 0 {
			t.Errorf("got a readable key in %s, want none", out)
		}
	})
	for _, name := range []string{"main", "local"} {
		t.Run("restore "+name+" with the newest key", func(t *testing.T) {
			restore := fmt.Sprintf("backup restore m1:/srv/%s --topic orders --rename orders=%[1]s --yes", name)
			wantAll(t, c.run(t, 1, restore), "encrypted with "+next, "--key-file")
			wantAll(t, c.run(t, 1, restore+" --key-file "+dir+"/old"), "wrong encryption key")
			c.run(t, 0, restore+" --key-file "+dir+"/next")
			wantLines(t, name, c.records(t, name), c.records(t, "orders"))
		})
	}
	t.Run("no drift", func(t *testing.T) { c.run(t, 0, "drift") })
	t.Run("a reference returns another key", func(t *testing.T) {
		if err := os.WriteFile(dir+"/next", []byte(store.NewKey()), 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := c.ops(t.Context(), c.args("up --yes")...)
		if wantAll(t, r.all(), "is not the encryption key with that id"); err != nil || r.code == 0 {
			t.Errorf("got exit code %d and error %v, want a non-zero exit code", r.code, err)
		}
	})
}
