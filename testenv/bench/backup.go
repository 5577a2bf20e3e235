package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
	"weir/provision/inventory"
	"weir/testenv/child"
)

const (
	// backupRecords is the number of records of 1,000 bytes in each run.
	backupRecords = 2 * million
	// backupTimeout limits one program.
	backupTimeout = 5 * time.Minute
)

// backupLab holds a broker on this host.
type backupLab struct {
	*lab
	software string
	admin    sarama.ClusterAdmin
	// keys holds the key of an encrypted backup.
	keys []store.Key
}

// processCost is the cost of a whole process, including its start.
type processCost struct {
	wall, cpu time.Duration
	rssMiB    float64
}

func measureBackup(ctx context.Context, l *lab) (findings, error) {
	stop, err := l.startBroker(ctx)
	if err != nil {
		return findings{}, err
	}
	defer stop()
	b := backupLab{lab: l}
	if err := b.prepare(ctx); err != nil {
		return findings{}, err
	}
	defer b.admin.Close()
	rows, err := b.measureSpeed(ctx)
	if err != nil {
		return findings{}, err
	}
	memory, err := b.measureMemory(ctx)
	note := "Kafka 4.4.0 on the same host and disk, with uncompressed records of 1,000 bytes in 6 partitions. The times cover whole processes, and the backup's includes flushing its files, but not the wait for its last checkpoint. The restore includes reading the records back. " +
		"The producer sends a fixed value with `" + producerProps + "`."
	return findings{rows: append(rows, memory...), notes: []string{note}}, err
}

func (b *backupLab) prepare(ctx context.Context) (err error) {
	if b.software, err = linked(ctx, "kafka", "4.4.0"); err != nil {
		return err
	}
	host, port, _ := net.SplitHostPort(b.broker)
	c := inventory.Cluster{Name: "bench", Machines: []inventory.Machine{{Name: "local", Address: host}}, Kafka: &inventory.Kafka{Version: "4.4.0", Brokers: map[string]int32{"local": 1}}}
	c.Kafka.Port, _ = strconv.Atoi(port) // a listener returned it
	text, err := json.Marshal(c)
	err = errors.Join(err, os.WriteFile(b.file("inventory.json"), text, 0o644), os.WriteFile(b.file("values"), []byte(strings.Repeat("x", 1000)), 0o644))
	if err != nil {
		return err
	}
	config := sarama.NewConfig()
	config.Admin.Timeout, config.Metadata.Retry.Max = 25*time.Second, 100
	b.admin, err = sarama.NewClusterAdmin([]string{b.broker}, config)
	return err
}

func (b backupLab) file(name string) string { return filepath.Join(b.dir, "backup-"+name) }

func (b backupLab) measureSpeed(ctx context.Context) ([]*measurement, error) {
	backup, backupCPU, restore := timing("Back up 2 GB to a directory: `weir-backup`", 0), timing("… CPU time, `weir-backup`", 0), timing("Restore 2 GB: `ops backup restore`", 0)
	consumer, consumerCPU := slower("… kafka-consumer-perf-test.sh", backup, 0.8), slower("… CPU time, kafka-consumer-perf-test.sh", backupCPU, 2)
	encrypted := timing("Back up 2 GB with encryption", 0)
	producer := slower("… kafka-producer-perf-test.sh", restore, 1)
	for i := range int(numRuns) {
		topic := fmt.Sprint("run", i)
		err := errors.Join(b.create(topic, 6), b.create(topic+"-restored", 6))
		for _, step := range []struct {
			run       func(ctx context.Context, topic string) (processCost, error)
			wall, cpu *measurement
		}{{b.produce, producer, nil}, {b.consume, consumer, consumerCPU}, {b.backUpEncrypted, encrypted, nil}, {b.backUp, backup, backupCPU}, {b.restore, restore, nil}} {
			syscall.Sync() // the previous step's writes must not count
			cost, failed := step.run(ctx, topic)
			if err = cmp.Or(err, failed); err != nil {
				return nil, fmt.Errorf("%s: %w", step.wall.work, err)
			}
			if b.record(step.wall, cost.wall); step.cpu != nil {
				b.record(step.cpu, cost.cpu)
			}
		}
		if err := errors.Join(b.admin.DeleteTopic(topic), b.admin.DeleteTopic(topic+"-restored")); err != nil {
			return nil, err
		}
	}
	unencrypted := backup.against(encrypted, 0.8)
	unencrypted.work = "… without encryption"
	return []*measurement{backup, consumer, backupCPU, consumerCPU, encrypted, unencrypted, restore, producer}, nil
}

func (b backupLab) measureMemory(ctx context.Context) (rows []*measurement, _ error) {
	defer os.RemoveAll(b.file("objects"))
	err := b.create("wide", 1000)
	for _, c := range []struct {
		size   string
		grow   bool
		backUp func(ctx context.Context, topic string) (processCost, error)
	}{{"2 GB", true, b.backUp}, {"4 GB", true, b.backUp}, {"4 GB, encrypted", false, b.backUpEncrypted}} {
		row := &measurement{work: "Peak RSS of `weir-backup`: 1,000 partitions, " + c.size, unit: mebibytes, limit: 256e6 / (1 << 20)}
		if rows = append(rows, row); err == nil && c.grow {
			_, err = b.produce(ctx, "wide")
		}
		for i := 0; err == nil && i < int(numRuns); i++ {
			var cost processCost
			cost, err = c.backUp(ctx, "wide")
			row.values = append(row.values, cost.rssMiB)
		}
	}
	return rows, err
}

func (b backupLab) create(topic string, partitions int32) error {
	return b.admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: partitions, ReplicationFactor: 1}, false)
}

func (b backupLab) produce(ctx context.Context, topic string) (processCost, error) {
	return b.tool(ctx, "ProducerPerformance", fmt.Sprintf("--topic %s --num-records %d --throughput -1 --payload-file %s --producer-props bootstrap.servers=%s %s",
		topic, backupRecords, b.file("values"), b.broker, producerProps))
}

func (b backupLab) consume(ctx context.Context, topic string) (processCost, error) {
	return b.tool(ctx, "ConsumerPerformance", fmt.Sprintf("--bootstrap-server %s --topic %s --num-records %d", b.broker, topic, backupRecords))
}

// tool runs a class with the heap and collector of Apache's scripts.
func (b backupLab) tool(ctx context.Context, class, arguments string) (processCost, error) {
	return transfer(ctx, "java", append([]string{"-Xmx512M", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-cp", b.software + "/libs/*", "org.apache.kafka.tools." + class}, strings.Fields(arguments)...)...)
}

func (b backupLab) restore(ctx context.Context, topic string) (processCost, error) {
	return transfer(ctx, "bin/ops", "backup", "restore", b.file("objects"), "--inventory", b.file("inventory.json"), "--topic", topic, "--rename", topic+"="+topic+"-restored", "--yes")
}

// transfer runs a program, which must report the number of records.
func transfer(ctx context.Context, program string, args ...string) (processCost, error) {
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()
	process, began := exec.CommandContext(ctx, program, args...), time.Now()
	out, err := process.CombinedOutput()
	if err != nil || !strings.Contains(string(out), fmt.Sprint(backupRecords)) {
		return processCost{}, fmt.Errorf("the records were not transferred: %v\n%s", err, out[max(0, len(out)-2000):])
	}
	return costOf(process.ProcessState, began), nil
}

func costOf(p *os.ProcessState, began time.Time) processCost {
	return processCost{time.Since(began), p.UserTime() + p.SystemTime(), float64(p.SysUsage().(*syscall.Rusage).Maxrss) / 1024}
}

func (b backupLab) backUpEncrypted(ctx context.Context, topic string) (processCost, error) {
	key := store.NewKey()
	if err := os.WriteFile(filepath.Join(b.dir, key.ID()), []byte(key), 0o600); err != nil {
		return processCost{}, err
	}
	b.keys = []store.Key{key}
	return b.backUp(ctx, topic)
}

// backUp runs the service with an empty directory, until a checkpoint has the whole topic.
func (b backupLab) backUp(ctx context.Context, topic string) (processCost, error) {
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()
	dir := b.file("objects")
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		return processCost{}, err
	}
	process, began := exec.CommandContext(ctx, job("backup"), "--brokers", b.broker, "--topic", topic, "--to", dir, "--interval", "1s", "--metrics-address", "127.0.0.1:0"), time.Now()
	for _, key := range b.keys {
		process.Args = append(process.Args, "--encryption-key", key.ID())
	}
	process.Env = append(os.Environ(), "CREDENTIALS_DIRECTORY="+b.dir)
	process.SysProcAttr = child.Bound(syscall.SysProcAttr{})
	if err := process.Start(); err != nil {
		return processCost{}, err
	}
	var t *archive.Topic
	for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
		head, _, _ := archive.Archive{Store: store.Decrypt(store.Dir(dir), b.keys...)}.Head(ctx) // there is none at first
		if t = head.In(archive.Active, topic); t != nil && !t.CompleteAt.IsZero() && t.Bytes > 1000*backupRecords {
			break
		}
	}
	if err := errors.Join(process.Process.Signal(syscall.SIGTERM), process.Wait(), ctx.Err()); err != nil {
		return processCost{}, err
	}
	cost := costOf(process.ProcessState, began)
	idle, err := checkpointWait(dir, t)
	cost.wall -= idle
	return cost, err
}

// checkpointWait returns the time between the last full segment and the remainder, which only the next checkpoint stores. That wait of
// up to a second would hide the cost of encryption, or double it.
func checkpointWait(dir string, t *archive.Topic) (time.Duration, error) {
	full, err1 := os.Stat(filepath.Join(dir, archive.Key(t.Sequence(), t.NextSegment-2)))
	rest, err2 := os.Stat(filepath.Join(dir, archive.Key(t.Sequence(), t.NextSegment-1)))
	if err := errors.Join(err1, err2); err != nil {
		return 0, err
	}
	return rest.ModTime().Sub(full.ModTime()), nil
}
