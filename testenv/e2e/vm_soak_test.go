//go:build soak

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/remote/timeout"
	"weir/testenv/internal/vm"
)

// vmConfig keeps the work of an emulated CPU small. A single broker has no other replica to recover from, so it flushes every
// record before it acknowledges it.
const vmConfig = `config:
  weir:cluster:
    machines: [{name: vm, address: %s, hostKey: %s}]
    ssh: {user: ops, privateKeyFile: %s}
    kafka:
      mode: kraft
      version: %s
      dataDir: /data/kafka
      allowAnonymous: true
      heap: 320m
      jvmOptions: "` + quickJVM + ` -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
      config: {log.flush.interval.messages: 1, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1}
    topics: [{name: orders, partitions: 1}]
`

const (
	vmStack                    = "vm"
	vmOldVersion, vmNewVersion = "4.3.2", "4.4.0"
	// vmSlow multiplies weir's timeouts, because an emulated broker needs minutes to start.
	vmSlow = 8
	// vmTimeout bounds the test's own waits for the guest.
	vmTimeout = 10 * time.Minute
)

// mountDataDisk returns when the data disk is mounted. Because of nofail, sshd can start before that.
const mountDataDisk = "udevadm wait /dev/disk/by-label/data; systemctl start data.mount"

// vmCluster is a combined node in a virtual machine.
type vmCluster struct {
	project
	guest *vm.Guest
	// acknowledged holds the numbers that the broker has acknowledged in this run. next is the next number to send.
	acknowledged []int
	next         int
}

// A machine with its own kernel and disks is installed, loses power during an upgrade, is rebooted, and boots without its
// data disk. Each step leaves a healthy broker, so any of them can be selected. With WEIR_E2E_KEEP, the next run
// finds the machine installed.
func TestVM_Soak(t *testing.T) {
	t.Setenv(timeout.Variable, strconv.Itoa(vmSlow))
	c := newVMCluster(t)
	optionalStep(t, "power_cut", c.testPowerCut)
	optionalStep(t, "unflushed_records", c.testUnflushedRecords)
	optionalStep(t, "reboot", c.testReboot)
	optionalStep(t, "missing_disk", c.testMissingDisk) // last, because a reboot would keep its short wait for the disk
}

// optionalStep is like step, but -run may exclude it.
func optionalStep(t *testing.T, name string, run func(*testing.T)) {
	t.Helper()
	aborted := false
	t.Run(name, func(t *testing.T) {
		aborted = true
		run(t)
		aborted = false
	})
	if aborted {
		t.Fatalf("step %q did not complete, so the remaining steps cannot run", name)
	}
}

// newVMCluster boots the guest, installs Kafka as a user with sudo, and writes the first records.
func newVMCluster(t *testing.T) *vmCluster {
	guest, err := vm.New(t.Context(), filepath.Join(shared.dir, "vm"))
	if err != nil {
		t.Fatalf("%v\n`make setup SETUP=--vm` installs the tools for a virtual machine", err)
	}
	c := &vmCluster{project: shared.project, guest: guest}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(timeout.With(cleanupContext(t), vmSlow), time.Minute)
		defer cancel()
		journal, _ := guest.Run(ctx, "sync; journalctl --boot --unit=weir-kafka --output=cat --lines=30 | cut -c1-300") // best effort
		if t.Failed() {
			t.Logf("console:\n%s\njournal:\n%s", guest.Logs(), journal)
		}
		if err := guest.Close(cleanupContext(t)); err != nil {
			t.Error(err)
		}
	})
	c.boot(t, guest.Boot)
	if routes := c.on(t, mountDataDisk+"; ip route show default; ip -6 route show default"); routes != "" {
		t.Fatalf("the guest has a route beyond its link:\n%s", routes)
	}
	c.declare(t, c.version(t))
	c.run(t, 0, "up", "--yes", "--no-verify")
	wantAll(t, c.on(t, "findmnt --noheadings --output FSTYPE --target /data/kafka/meta.properties"), "xfs")
	c.wantKernelSettings(t)
	found, _, err := c.read(t)
	if err != nil {
		t.Fatal(err)
	}
	for n := range found { // the records of earlier runs
		c.next = max(c.next, n+vmBatch)
	}
	c.produce(t)()
	return c
}

func (c *vmCluster) boot(t *testing.T, boot func(context.Context) error) {
	t.Helper()
	began := time.Now()
	if err := boot(timeout.With(t.Context(), vmSlow)); err != nil {
		t.Fatal(err)
	}
	t.Logf("booted in %s", time.Since(began).Round(time.Second))
}

// try runs a script as root in the guest.
func (c *vmCluster) try(ctx context.Context, script string) (string, error) {
	ctx, cancel := context.WithTimeout(timeout.With(ctx, vmSlow), vmTimeout)
	defer cancel()
	return c.guest.Run(ctx, script)
}

func (c *vmCluster) on(t *testing.T, script string) string {
	t.Helper()
	out, err := c.try(t.Context(), script)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// version returns the installed version, or the old one on a new machine.
func (c *vmCluster) version(t *testing.T) string {
	t.Helper()
	if strings.Contains(c.on(t, "readlink /opt/weir/kafka/current || true"), vmNewVersion) {
		return vmNewVersion
	}
	return vmOldVersion
}

func (c *vmCluster) declare(t *testing.T, version string) {
	t.Helper()
	host := c.guest.Host
	if err := c.write(vmStack, fmt.Sprintf(vmConfig, host.Address, host.HostKey, host.PrivateKeyFile, version)); err != nil {
		t.Fatal(err)
	}
}

// run runs ops on the stack, requires the exit code, and logs and returns the output.
func (c *vmCluster) run(t *testing.T, code int, args ...string) string {
	t.Helper()
	began := time.Now()
	out := c.mustOps(t, code, append(args, "--stack", vmStack)...).all()
	t.Logf("ops %s took %s:\n%s", strings.Join(args, " "), time.Since(began).Round(time.Second), out)
	return out
}

// inspect is like run, but the test continues after another exit code.
func (c *vmCluster) inspect(t *testing.T, code int, args ...string) string {
	t.Helper()
	return c.loggedOps(t, code, append(args, "--stack", vmStack)...)
}

// wantKernelSettings checks weir's defaults, all of which differ from Debian's.
func (c *vmCluster) wantKernelSettings(t *testing.T) {
	t.Helper()
	wantAll(t, c.on(t, "/usr/sbin/sysctl vm.swappiness vm.max_map_count; cat /sys/kernel/mm/transparent_hugepage/enabled"),
		"vm.swappiness = 1\n", "vm.max_map_count = 262144\n", "[madvise]")
}

// vmBatch is the number of records that the producer sends once a second.
const vmBatch = 20

// produce writes a batch of records, and then continues in the background until a write fails or stop is called.
func (c *vmCluster) produce(t *testing.T) (stop func()) {
	t.Helper()
	config := loadConfig()
	config.Producer.Idempotent, config.Producer.Retry.Max, config.Metadata.Retry.Max = false, 0, 0
	producer, err := sarama.NewSyncProducer([]string{vm.Address + ":9092"}, config)
	if err != nil {
		t.Fatal(err)
	}
	send := func() error {
		var batch []*sarama.ProducerMessage
		var numbers []int
		for range vmBatch {
			batch = append(batch, &sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder(strconv.Itoa(c.next))})
			numbers = append(numbers, c.next)
			c.next++
		}
		err := producer.SendMessages(batch)
		if err == nil {
			c.acknowledged = append(c.acknowledged, numbers...)
		}
		return err
	}
	eventually(t, "the broker acknowledges records", func() bool { return send() == nil })
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer producer.Close()
		for pace(ctx, time.Second) && send() == nil {
		}
	}()
	return func() { cancel(); <-done }
}

func (c *vmCluster) read(t *testing.T) (found map[int]int, disordered int, err error) {
	return (&load{topic: "orders", brokers: []string{vm.Address + ":9092"}, config: loadConfig()}).read(t.Context())
}

// wantRecords checks that the topic has every acknowledged record once, in order.
func (c *vmCluster) wantRecords(t *testing.T) {
	t.Helper()
	found, disordered, err := c.read(t)
	if err != nil || disordered > 0 {
		t.Fatalf("%d records are out of order; error %v", disordered, err)
	}
	for _, n := range c.acknowledged {
		if found[n] != 1 {
			t.Fatalf("the acknowledged record %d was found %d times, want once", n, found[n])
		}
	}
	t.Logf("found all %d acknowledged records", len(c.acknowledged))
}

func (c *vmCluster) testReboot(t *testing.T) {
	const bootID = "cat /proc/sys/kernel/random/boot_id"
	before := c.on(t, bootID)
	c.run(t, 0, "roll", "--reboot", "--yes")
	if c.on(t, bootID) == before {
		t.Error("the machine did not reboot")
	}
	c.wantKernelSettings(t)
	c.wantRecords(t)
}

// testUnflushedRecords cuts the power while a topic with Kafka's default flush policy is written, with the kernel's default writeback.
func (c *vmCluster) testUnflushedRecords(t *testing.T) {
	c.run(t, 0, "topic", "create", "unflushed", "--partitions", "3", "--config", "flush.messages=9223372036854775807", "--yes")
	l := newLedger("unflushed", []string{vm.Address + ":9092"}, loadConfig())
	l.mustWrite(t)
	stop := c.produce(t)
	written := make(chan error, 1)
	go func() { written <- l.write(100_000) }()
	// Two checkpoints after a writeback, the high watermarks are above the flushed records.
	c.on(t, `sync; f=/data/kafka/replication-offset-checkpoint; for _ in 1 2; do was=$(cat $f); while [ "$(cat $f)" = "$was" ]; do sleep 1; done; done`)
	c.guest.CutPower()
	c.boot(t, c.guest.Boot)
	t.Logf("the disk after the power cut:\n%s", c.on(t, mountDataDisk+`; cd /data/kafka; grep unflushed *-checkpoint; stat -c '%s %n' unflushed-*/*
for f in unflushed-*/*.log; do tail -c 16 $f | od -An -tx1; done`))
	stop()
	t.Logf("the producer has stopped: %v", <-written)
	c.run(t, 0, "up", "--yes", "--no-verify")
	t.Logf("%d records were acknowledged\n%s", len(l.acked), c.on(t, "journalctl --boot --unit=weir-kafka --output=cat | grep -E '^replica |Truncated|invalid' | cut -c1-300"))
	report := c.inspect(t, 10, "verify", "--only", "partitions")
	wantAll(t, report, "committed records were lost", "unflushed-")
	wantNone(t, report, "orders-0")
	c.wantRecords(t)
	c.run(t, 0, "topic", "delete", "unflushed", "--yes")
	c.inspect(t, 0, "verify", "--only", "partitions")
}

func (c *vmCluster) testMissingDisk(t *testing.T) {
	c.on(t, "sync")
	c.guest.CutPower()
	c.boot(t, c.guest.BootWithoutDataDisk)
	const cause = "/data is in /etc/fstab but is not mounted"
	wantAll(t, c.inspect(t, 1, "up", "--yes", "--no-verify"), cause)
	wantAll(t, c.inspect(t, 10, "status"), cause)
	wantAll(t, c.inspect(t, 10, "doctor"), cause)
	wantAll(t, c.inspect(t, 10, "verify", "--only", "disk"), cause)
	if files := c.on(t, "ls -A /data"); files != "" {
		t.Errorf("the mount point on the root disk is not empty:\n%s", files)
	}

	if err := c.guest.AttachDataDisk(); err != nil {
		t.Fatal(err)
	}
	c.on(t, mountDataDisk)
	c.run(t, 0, "up", "--yes", "--no-verify")
	c.wantRecords(t)
}

// noWriteback keeps data in the page cache until a program flushes it. Otherwise the kernel would write it in the time that
// emulation needs, and hide a missing flush.
const noWriteback = "/usr/sbin/sysctl -q vm.dirty_writeback_centisecs=0 vm.dirty_background_ratio=80 vm.dirty_ratio=90"

// testPowerCut changes to the other version, and cuts the power as soon as the broker's link points to the new release. The
// upgrade is never finalized, so in a kept machine the other version can be the older one.
func (c *vmCluster) testPowerCut(t *testing.T) {
	target := map[string]string{vmOldVersion: vmNewVersion, vmNewVersion: vmOldVersion}[c.version(t)]
	release := "/opt/weir/releases/kafka-" + target + "-*"
	c.on(t, "rm -rf "+release+"; sync; "+noWriteback) // an earlier run may have left that release
	c.declare(t, target)
	stop := c.produce(t)
	defer stop()

	up := c.command(t.Context(), "up", "--yes", "--no-verify", "--stack", vmStack)
	var output strings.Builder
	up.Stdout, up.Stderr = &output, &output
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	ctx, exited := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- up.Wait(); exited() }()
	_, err := c.try(ctx, "until [ /opt/weir/kafka/current -ef "+release+"/ ]; do sleep 0.5; done")
	c.guest.CutPower()
	killErr := c.killAll() // ops would wait for the machine
	t.Logf("the interrupted run (%v):\n%s", <-done, output.String())
	if err != nil || killErr != nil {
		t.Fatalf("waiting for the moment to cut the power: %v; killing ops: %v", err, killErr)
	}

	c.boot(t, c.guest.Boot)
	stop()
	// weir would repair a damaged release, but the broker starts before that.
	sums := "cat SHA256SUMS"
	if target == kafka.WrongConfigCommand { // weir replaces that script, and the next update checks it
		sums = "grep -v bin/kafka-configs.sh SHA256SUMS"
	}
	c.on(t, mountDataDisk+"; cd "+release+"/; "+sums+" | sha256sum --check --strict --quiet >&2")
	wantNone(t, c.run(t, 0, "up", "--yes", "--no-verify"), "manually")
	c.wantRecords(t)
	c.wantKernelSettings(t)
	status := c.inspect(t, 0, "status")
	wantAll(t, status, "Kafka "+target+", cluster id")
	wantNone(t, status, "the declared version is")
	c.inspect(t, 0, "drift")
}
