//go:build soak

package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"weir/testenv/child"
)

const (
	s3Address, s3AccessKey, s3SecretKey = "127.0.0.1:18433", "weir-test", "correct-secret-key"
	// s3Gateway is the host's address in the source cluster's network.
	s3Gateway = "172.30.151.1:18433"
)

// startSeaweedFS starts an S3 server that checks signatures, with the bucket "backups". It uses eight ports from firstPort, of which
// the fourth serves S3.
func startSeaweedFS(t *testing.T, firstPort int) *minio.Client {
	identities := fmt.Sprintf(`{"identities": [{"name": "test", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin"]}]}`, s3AccessKey, s3SecretKey)
	server := exec.CommandContext(t.Context(), filepath.Join(repositoryOf(t), "bin/seaweedfs/bin/weed"), "server", "-dir", t.TempDir(), "-ip", "127.0.0.1",
		"-s3.port.iceberg", "0", "-master.volumeSizeLimitMB", "256", "-volume.max", "32", "-s3", "-s3.config", newFile(t, "s3.json", identities))
	for i, part := range []string{"master", "volume", "filer", "s3"} {
		server.Args = append(server.Args, fmt.Sprintf("-%s.port=%d", part, firstPort+i), fmt.Sprintf("-%s.port.grpc=%d", part, firstPort+4+i))
	}
	server.Dir, server.SysProcAttr = t.TempDir(), child.Bound(syscall.SysProcAttr{})
	client, err := minio.New(fmt.Sprint("127.0.0.1:", firstPort+3), &minio.Options{Creds: credentials.NewStaticV4(s3AccessKey, s3SecretKey, "")})
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	eventually(t, "the S3 server starts", func() bool { return client.MakeBucket(t.Context(), "backups", minio.MakeBucketOptions{}) == nil })
	for name, value := range map[string]string{"AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": s3AccessKey, "AWS_SECRET_ACCESS_KEY": s3SecretKey} {
		t.Setenv(name, value)
	}
	return client
}

// exposeS3 makes the server reachable from the machines, until stop is called.
func exposeS3(t *testing.T) (stop func()) {
	listener, err := net.Listen("tcp", s3Gateway)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s3Address})}
	go server.Serve(listener)
	return func() { _ = server.Close() }
}

func backupSections(s3Machine string) string {
	return `os: {skipChecks: [storage]} # the directory is a tmpfs, so that it can be filled
    monitoring: {interval: 5s, alerts: {BackupFailing: 5s}}
    backups:
      - {name: disk, topics: ["orders.*"], to: /srv/backup, interval: 3s}
      - {name: s3, topics: ["orders.*"], to: "s3://backups/prod?endpoint=http://` + s3Gateway + `", accessKeyId: weir-test, keep: 30d, interval: 3s, machine: ` + s3Machine + `}
  weir:backup.s3: {env: BACKUP_SECRET}`
}

func TestBackup_Acceptance_Soak(t *testing.T) {
	startSeaweedFS(t, 18430)
	c := newBackupCluster(t, "e2e-backup-source", "172.30.151", 3)
	c.up(t, "")
	c.createTopics(t)
	c.awaitCompaction(t)
	stopS3 := exposeS3(t)
	defer func() { stopS3() }()
	m1 := c.machine(1)
	on(t, m1, "mkdir -p /srv/backup; mount -t tmpfs -o size=400m tmpfs /srv/backup")

	step(t, "wrong credentials", func(t *testing.T) {
		t.Setenv("BACKUP_SECRET", "wrong-secret-key")
		wantNone(t, c.up(t, backupSections("m2")), "restarts weir-kafka", "wrong-secret-key")
		c.await(t, 10, "verify --only backup", "the credentials are wrong")
		c.await(t, 10, "status", "BackupFailing")
	})
	t.Setenv("BACKUP_SECRET", s3SecretKey)
	c.up(t, backupSections("m2"))
	c.await(t, 0, "verify --only backup", "s3: 2 topics")
	step(t, "full and unreachable destinations", func(t *testing.T) {
		stopS3()
		on(t, m1, "cat /dev/zero > /srv/backup/filler || true")
		c.mustTransact(t, 100)
		c.await(t, 10, "verify --only backup", "no space left on device")
		c.await(t, 10, "verify --only backup", "connection refused")
		stopS3 = exposeS3(t)
		on(t, m1, "rm /srv/backup/filler")
		c.await(t, 0, "verify --only backup", "")
	})
	step(t, "damaged object", func(t *testing.T) {
		on(t, m1, "systemctl stop weir-job-backup-disk; truncate -s -1 /srv/backup/topics/orders/*/0000000/000")
		wantAll(t, c.run(t, 10, "backup verify disk"), "checksum mismatch")
		on(t, m1, "systemctl start weir-job-backup-disk")
		c.await(t, 0, "backup verify disk", "damaged, but copied again")
		c.await(t, 0, "status", "BackupIncomplete")
	})
	step(t, "move", func(t *testing.T) {
		c.up(t, backupSections("m1"))
		c.await(t, 0, "verify --only backup", "")
		c.run(t, 0, "drift")
	})
	step(t, "kills under load", func(t *testing.T) { killBackupsUnderLoad(t, c) })

	state := c.snapshot(t)
	c.mustTransact(t, 1001)
	for _, name := range []string{"disk", "s3"} {
		c.await(t, 0, "backup verify --live --topic orders -o json "+name, fmt.Sprintf(`"compared": %d`, len(state.records["orders"])+80))
		c.await(t, 0, "backup verify --live "+name, "the backup passed")
	}
	dir := t.TempDir()
	on(t, m1, "systemctl stop weir-job-backup-disk")
	download := exec.CommandContext(t.Context(), "sh", "-c", `bin/ops ssh --stack "$0" m1 -- sudo tar -cC /srv/backup . | tar -xC "$1"`, c.stack, dir)
	download.Dir, download.Env = c.dir, c.environ()
	if out, err := c.link.Wrap(download).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c.run(t, 0, "down --yes")

	next := newBackupCluster(t, "e2e-backup-target", "172.30.152", 3)
	next.up(t, "")
	for name, location := range map[string]string{"disk": dir, "s3": "s3://backups/prod?endpoint=http://" + s3Address} {
		t.Run("restore from "+name, func(t *testing.T) { restoreWithKill(t, next, state, name, location) })
	}
	next.run(t, 0, "roll --yes")
	wantLines(t, "after a rolling restart", next.records(t, "s3"), state.records["orders"])
}

// awaitCompaction waits until the log has gaps, and then stops the cleaner, so that the topic can be compared.
func (c backupCluster) awaitCompaction(t *testing.T) {
	round := 0
	eventuallyWithin(t, 3*time.Minute, "the table is compacted", func() bool {
		round++
		c.mustTransact(t, round)
		return len(c.records(t, "orders.table")) < 80*round-20
	})
	c.run(t, 0, "topic alter orders.table --config min.compaction.lag.ms=86400000 --unset segment.ms --yes")
}

// killBackupsUnderLoad also adds enough data for a restore to take several seconds.
func killBackupsUnderLoad(t *testing.T, c backupCluster) {
	ctx, stop := context.WithTimeout(t.Context(), 5*time.Minute)
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	load.Go(func() {
		for round := 200; ctx.Err() == nil; round++ {
			if err := c.transact(t, round); err != nil { // the next round aborts it
				t.Log(err)
			}
		}
	})
	for i := range 10 {
		bulk := exec.CommandContext(ctx, "kcat", "-F", filepath.Join(c.dir, "client-app", "librdkafka.conf"), "-P", "-E", "-t", "orders", "-p", "0")
		var lines strings.Builder
		for n := range 20_000 {
			fmt.Fprintf(&lines, "%d-%0500d\n", i, n)
		}
		bulk.Stdin = strings.NewReader(lines.String())
		if out, err := bulk.CombinedOutput(); err != nil {
			t.Logf("kcat: %v\n%s", err, out) // it reports the killed broker
		}
		on(t, c.machine(1), `timeout 60 sh -c 'for unit in weir-job-backup-disk weir-job-backup-s3; do
until [ "$(systemctl show -P SubState $unit)" = running ]; do sleep 0.2; done; done'
sleep `+fmt.Sprint(0.4*float64(i))+"; systemctl kill --signal KILL weir-job-backup-disk weir-job-backup-s3")
		if i == 4 {
			on(t, c.machine(3), "systemctl kill --signal KILL weir-kafka")
		}
	}
	stop()
	load.Wait()
	c.await(t, 0, "verify --only partitions,backup", "")
	c.mustTransact(t, 1000)
}

func restoreWithKill(t *testing.T, c backupCluster, state backupState, name, location string) {
	restore := fmt.Sprintf("backup restore %s --topic .* --rename orders=%s,orders.table=%[2]s.table --yes --time %s", location, name, state.at)
	client := c.client(t, "app", func(config *sarama.Config) { config.Metadata.Retry.Max = 0 })
	err := killOpsWhen(t, c.project, func(context.Context) bool {
		end, err := client.GetOffset(name, 0, sarama.OffsetNewest)
		return err == nil && end > 20_000
	}, c.args(restore)...)
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.run(t, 0, restore), "resume")
	c.wantState(t, state, "orders", name)
	c.wantState(t, state, "orders.table", name+".table")
}

func TestBackup_OldestKafka_Soak(t *testing.T) {
	c := newBackupCluster(t, stackName, "172.30.150", 1)
	c.version = "3.9.2"
	restoreDeletedTopic(t, c)
}
