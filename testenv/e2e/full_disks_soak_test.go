//go:build soak

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const (
	fullDisksNet      = "172.30.165"
	fullDisksMachines = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
`
	// The retention check and the deletion delay keep their defaults.
	fullDisksKafka = `    topics:
      - {name: orders, partitions: 3}
      - {name: balances, partitions: 1, config: {cleanup.policy: compact}}
      - {name: logs, partitions: 3, config: {LOGS}}
    kafka:
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      config: {log.cleaner.dedupe.buffer.size: 4194304}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
      receipt: false
`
	fullDisksKRaft = "      mode: kraft\n      version: 4.4.0\n"
	withReserve    = "      diskReserve: 32m\n"
	freeLogs       = "disk free --topic logs --keep 10m"
)

// fullDisks is a cluster of three brokers whose disks are small ext4 file systems. Its tests need root and loop devices.
type fullDisks struct {
	disksCluster
	net string
	// config is the stack file without a reserve.
	config       string
	orders, logs *ackedWriter
	// kept holds the first offset that each partition of logs must keep.
	kept map[int32]int64
}

// newFullDisks installs a cluster whose machines have disks of the given sizes, at /data and /data2.
func newFullDisks(t *testing.T, kafka, logs string, sizes ...string) *fullDisks {
	return newFullDisksOn(t, "full-disks", fullDisksNet, kafka, logs, sizes...)
}

func newFullDisksOn(t *testing.T, stack, net, kafka, logs string, sizes ...string) *fullDisks {
	brokers := []string{net + ".11:9092", net + ".12:9092", net + ".13:9092"}
	c := &fullDisks{
		net:          net,
		disksCluster: disksCluster{reassignCluster: reassignCluster{project: newTestProject(t), stack: stack, brokers: brokers}},
		config:       fullDisksMachines + strings.Replace(fullDisksKafka, "LOGS", logs, 1) + kafka, kept: map[int32]int64{},
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	c.up(t, fullDisksMachines)
	for n := 1; n <= 3; n++ {
		for i, size := range sizes {
			point := []string{"/data", "/data2"}[i]
			c.attach(t, n, "/mnt"+point, size)
			on(t, c.machine(n), fmt.Sprintf("mkdir -p %[1]s /mnt%[1]s/kafka /mnt%[1]s/zookeeper; mount --bind /mnt%[1]s %[1]s", point))
		}
	}
	c.up(t, c.config)
	return c
}

func (c *fullDisks) declare(t *testing.T, config string) {
	t.Helper()
	if err := c.write(c.stack, strings.ReplaceAll(config, "NET", c.net)); err != nil {
		t.Fatal(err)
	}
}

func (c *fullDisks) up(t *testing.T, config string) {
	t.Helper()
	c.declare(t, config)
	c.run(t, 0, "up --yes --no-verify")
}

// attachScript mounts a new file system in the container $1, and adds the link that udev would. A container cannot
// open a loop device itself. The device is released with its last mount.
const attachScript = `pid=$(docker inspect --format '{{.State.Pid}}' "$1")
truncate -s "$3" "$4" && mkfs.ext4 -q -E nodiscard "$4"
device=$(losetup --find --show "$4")
trap 'losetup --detach "$device"' EXIT
uuid=$(blkid --probe -s UUID -o value "$device")
nsenter --target "$pid" --mount --pid sh -ec "rm -f $device; mknod $device b $(stat -c '0x%t 0x%T' "$device")
  mkdir -p /dev/disk/by-uuid $2; ln -s $device /dev/disk/by-uuid/$uuid; mount -o noatime $device $2; mount --make-private $2"
echo "$uuid"
`

// attach mounts an empty disk on a machine, and returns its UUID.
func (c *fullDisks) attach(t *testing.T, n int, point, size string) string {
	t.Helper()
	id := regexp.MustCompile(`[0-9a-f]{64}`).FindString(on(t, c.machine(n), "grep /etc/hostname /proc/self/mountinfo"))
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", attachScript, "sh", id, point, size, t.TempDir()+"/disk").CombinedOutput()
	if err != nil {
		t.Fatalf("%v; the test needs root and loop devices\n%s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// onAll returns the output of a script on each machine, separated by spaces.
func (c *fullDisks) onAll(t *testing.T, script string) string {
	t.Helper()
	return strings.Join(strings.Fields(on(t, c.machine(1), script)+" "+on(t, c.machine(2), script)+" "+on(t, c.machine(3), script)), " ")
}

func (c *fullDisks) wantReserves(t *testing.T, mebibytes string) {
	t.Helper()
	if got := c.onAll(t, "find /data*/ -name .weir-reserve -printf '%b\n' | awk '{ n += $1 } END { print int(n / 2048) }'"); got != mebibytes {
		t.Errorf("the reserves have %s MiB allocated, want %s", got, mebibytes)
	}
}

// ackedWriter is a producer that never gives up, and remembers the key at each acknowledged offset.
type ackedWriter struct {
	topic string
	// pause is the time between two batches.
	pause atomic.Int64
	stop  func()
	// acknowledged is keyed by "PARTITION OFFSET", and may be read once stop has returned.
	acknowledged map[string]string
}

func (c *fullDisks) startWriter(t *testing.T, topic string, value []byte, pause time.Duration) *ackedWriter {
	config := loadConfig()
	config.Producer.Idempotent, config.Producer.Retry.Max, config.Net.ReadTimeout = false, 1, 15*time.Second
	producer, err := sarama.NewSyncProducer(c.brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	l := &ackedWriter{topic: topic, acknowledged: map[string]string{}}
	l.pause.Store(int64(pause))
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	done.Go(func() {
		defer producer.Close()
		for i := 0; ctx.Err() == nil; i++ {
			key := strconv.Itoa(i)
			partition, offset, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.ByteEncoder(value)})
			if err == nil {
				l.acknowledged[fmt.Sprint(partition, offset)] = key
			} else {
				time.Sleep(100 * time.Millisecond)
			}
			time.Sleep(time.Duration(l.pause.Load()))
		}
	})
	l.stop = func() { cancel(); done.Wait() }
	t.Cleanup(l.stop)
	return l
}

// fill starts the producers, and returns once a condition holds on all machines. The large one then continues at 0.5 MB/s.
func (c *fullDisks) fill(t *testing.T, condition string) {
	c.orders = c.startWriter(t, "orders", []byte("order"), 50*time.Millisecond)
	c.logs = c.startWriter(t, "logs", make([]byte, 250_000), 20*time.Millisecond)
	eventually(t, "the disks fill up", func() bool {
		time.Sleep(time.Second)
		return strings.Count(c.onAll(t, "if "+condition+"; then echo yes; fi"), "yes") >= 2
	})
	c.logs.pause.Store(int64(500 * time.Millisecond))
	t.Log(c.onAll(t, "df -m --output=avail /data* | tail -n +2"), "MiB are free")
}

const (
	brokerRestarts = `"$(systemctl show --property=NRestarts --value ` + kafkaUnit + `)"`
	brokerCrashed  = "[ " + brokerRestarts + " -gt 0 ]"
)

var deletedOffsets = regexp.MustCompile(`(?m)^logs-(\d) +\d+ to (\d+) `)

// announce notes the records that a plan of ops disk free gives up.
func (c *fullDisks) announce(t *testing.T, plan string) {
	t.Helper()
	for _, row := range deletedOffsets.FindAllStringSubmatch(plan, -1) {
		last, _ := strconv.ParseInt(row[2], 10, 64)
		partition := int32(row[1][0] - '0')
		c.kept[partition] = max(c.kept[partition], last+1)
	}
	if len(c.kept) == 0 {
		t.Fatal("the plan deletes nothing")
	}
}

// wantRecords requires every acknowledged record that was not given up.
func (c *fullDisks) wantRecords(t *testing.T) {
	for _, l := range []*ackedWriter{c.orders, c.logs} {
		l.stop()
		var lost []string
		var givenUp int
		// After an election, the new leader's high watermark lacks the last records until its followers have fetched.
		for deadline := time.Now().Add(10 * time.Second); ; {
			read := c.readKeys(t, l.topic)
			lost, givenUp = nil, 0
			for at, key := range l.acknowledged {
				var partition int32
				var offset int64
				_, _ = fmt.Sscan(at, &partition, &offset)
				if l == c.logs && offset < c.kept[partition] {
					givenUp++
				} else if read[at] != key {
					lost = append(lost, fmt.Sprintf("key %s at %s, which has %q", key, at, read[at]))
				}
			}
			t.Logf("topic %s: %d records acknowledged, %d given up, %d others missing %v", l.topic, len(l.acknowledged), givenUp, len(lost), lost[:min(len(lost), 10)])
			if len(lost) == 0 || time.Now().After(deadline) {
				break
			}
		}
		if len(lost) > 0 || givenUp == len(l.acknowledged) {
			t.Errorf("topic %s has lost acknowledged records", l.topic)
		}
	}
}

// readKeys reads a topic with kcat, and returns its keys by "PARTITION OFFSET".
func (c *fullDisks) readKeys(t *testing.T, topic string) map[string]string {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "kcat", "-C", "-q", "-e", "-X", "check.crcs=true", "-b", strings.Join(c.brokers, ","), "-t", topic, "-f", `%p %o=%k\n`).Output()
	if err != nil {
		t.Fatal(err)
	}
	keys := map[string]string{}
	for line := range strings.Lines(string(out)) {
		at, key, _ := strings.Cut(strings.TrimSpace(line), "=")
		keys[at] = key
	}
	return keys
}

func TestFullDisks_Soak(t *testing.T) {
	c := newFullDisks(t, fullDisksKRaft+"      dataDir: /data/kafka\n", "segment.bytes: 50000000", "320M")
	step(t, "the_reserve_restarts_no_broker", c.changesReserve)
	c.fill(t, brokerCrashed)
	step(t, "leads_to_the_command", c.leadsToCommand)
	step(t, "resumes_after_a_kill", c.resumesAfterKill)
	t.Run("repair_restores_the_reserve", c.repairRestoresReserve)
	t.Run("counts_allocated_blocks", c.countsAllocatedBlocks)
	t.Run("checks_the_file_system", c.checksFileSystem)
	c.run(t, 0, "roll --yes")
	c.wantRecords(t)
}

// ZooKeeper shares the disks, there is no reserve, and the segments are sparse files.
func TestFullDisks_ZooKeeper_Soak(t *testing.T) {
	const zooKeeper = "      dataDir: /data/kafka\n    zookeeper: {dataDir: /data/zookeeper, heap: 96m, jvmOptions: \"-XX:+UseSerialGC -XX:TieredStopAtLevel=1\"}\n"
	c := newFullDisks(t, zooKeeper, "segment.bytes: 40000000, preallocate: true", "240M")
	c.fill(t, brokerCrashed)
	c.recovers(t)
}

// Each partition has a single segment, and a full log directory goes offline while its broker keeps running.
func TestFullDisks_JBOD_Soak(t *testing.T) {
	const jbod = "      dataDirs: [/data/kafka, /data2/kafka]\n      controllers: {k-1: 11}\n      controllerHeap: 128m\n"
	c := newFullDisks(t, fullDisksKRaft+jbod+withReserve, "segment.bytes: 1073741824", "500M", "128M")
	c.wantReserves(t, "64 64 64")
	c.fill(t, "journalctl -u "+kafkaUnit+" | grep -q 'Stopping serving logs in dir'")
	if restarts := c.onAll(t, "echo "+brokerRestarts); restarts != "0 0 0" {
		t.Errorf("the brokers have crashed %s times, want them to keep running", restarts)
	}
	c.recovers(t)
	c.wantReserves(t, "64 64 64")
}

func (c *fullDisks) recovers(t *testing.T) {
	eventually(t, "the cluster notices the failures", func() bool {
		r, err := c.ops(t.Context(), "disk", "free", "--dry-run", "--stack", c.stack)
		return err == nil && r.code == 0
	})
	wantAll(t, c.run(t, 10, "doctor"), "which lists the largest topics")
	wantAll(t, c.run(t, 1, "disk free --topic balances --keep 1m --yes-delete-data"), "is compacted")
	c.announce(t, c.run(t, 0, freeLogs+" --yes-delete-data"))
	c.logs.pause.Store(int64(3 * time.Second))
	c.run(t, 0, "roll --yes")
	c.wantRecords(t)
}

func (c *fullDisks) changesReserve(t *testing.T) {
	before := c.pids(t)
	c.declare(t, c.config+"      diskReserve: 48m\n")
	wantAll(t, c.run(t, 0, "preview"), "create reserve /data/kafka/.weir-reserve (48 MiB)")
	for _, change := range [][2]string{{"      diskReserve: 48m\n", "48 48 48"}, {"", "0 0 0"}, {"      diskReserve: 1g\n", "0 0 0"}, {withReserve, "32 32 32"}} {
		c.up(t, c.config+change[0])
		c.wantReserves(t, change[1])
	}
	c.run(t, 0, "drift")
	if after := c.pids(t); fmt.Sprint(before) != fmt.Sprint(after) {
		t.Errorf("the brokers' PIDs changed from %v to %v", before, after)
	}
}

func (c *fullDisks) leadsToCommand(t *testing.T) {
	for _, command := range []string{"status", "doctor"} {
		wantAll(t, c.run(t, 10, command), "which lists the largest topics")
	}
	wantAll(t, c.run(t, 1, "repair --yes"), "which lists the largest topics")
	wantAll(t, c.run(t, 2, "disk free"), "LARGEST REPLICA", "no topic was chosen")
	wantAll(t, c.run(t, 1, "disk free --topic balances --keep 1m --yes-delete-data"), "is compacted")
	wantAll(t, c.run(t, 2, freeLogs+" --yes"), "--yes does not give")
	c.wantReserves(t, "32 32 32")
}

// resumesAfterKill kills the command once it has freed two disks. The third broker then starts, as it would after a reboot.
func (c *fullDisks) resumesAfterKill(t *testing.T) {
	on(t, c.machine(3), "systemd-run --unit=hold flock /run/weir/applying sleep 600")
	killed := c.start(t, freeLogs+" --yes-delete-data")
	killed.until(t, "two disks are free", func() bool {
		const freed = "if [ $(df -m --output=avail /data | tail -n 1) -gt 100 ] && flock -n /run/weir/applying true; then echo yes; fi"
		return c.onAll(t, freed) == "yes yes"
	})
	if err := killed.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	c.announce(t, killed.wait(t, -1))
	on(t, c.machine(3), "systemctl start "+kafkaUnit+"; systemctl stop hold")
	c.wantReserves(t, "0 0 32")
	announced := fmt.Sprint(c.kept)
	out := c.run(t, 0, freeLogs+" --yes-delete-data")
	wantAll(t, out, "running and in sync", "retention.bytes: 10485760")
	if c.announce(t, out); fmt.Sprint(c.kept) != announced {
		t.Errorf("the second run deletes up to %v, and the first up to %s", c.kept, announced)
	}
	c.wantReserves(t, "32 32 32")
	wantAll(t, c.run(t, 0, freeLogs+" --yes-delete-data"), "no disk is full")
	t.Log(c.onAll(t, "df -m --output=avail /data | tail -n 1"), "MiB are free")
	c.logs.pause.Store(int64(3 * time.Second))
}

func (c *fullDisks) repairRestoresReserve(t *testing.T) {
	const missing = "k-2: the reserve of 32 MiB in /data/kafka is missing"
	on(t, c.machine(2), "rm /data/kafka/.weir-reserve")
	wantAll(t, c.run(t, 10, "verify --only disk"), missing) // the disks are smaller than the check requires
	wantAll(t, c.run(t, 0, "status"), missing)
	c.run(t, 0, "repair --yes --no-verify")
	c.wantReserves(t, "32 32 32")
}

func (c *fullDisks) countsAllocatedBlocks(t *testing.T) {
	m := c.machine(3)
	c.run(t, 0, "topic create sparse --partitions 3 --config preallocate=true --config segment.bytes=104857600 --yes")
	eventually(t, "the segments exist", func() bool {
		return strings.TrimSpace(on(t, m, "find /data/kafka -path '*/sparse-*.log' -size 100M | wc -l")) == "3"
	})
	// A clean shutdown would trim the files.
	t.Log(on(t, m, "systemctl kill --signal=KILL "+kafkaUnit+"; "+stopBroker+"fallocate -l $(df -B1 --output=avail /data | tail -n 1) /data/filler; du -k /data/kafka/sparse-*"))
	defer on(t, m, "rm /data/filler")
	eventually(t, "the broker leaves the ISR", func() bool {
		out, _ := exec.CommandContext(t.Context(), "kcat", "-L", "-b", c.brokers[0], "-t", "sparse").Output()
		return strings.Contains(string(out), " 2 brokers:")
	})
	out := c.run(t, 1, "disk free k-3 --yes")
	wantAll(t, out, "nothing was deleted")
	wantNone(t, out, "100 MiB")
}

// checksFileSystem begins with a stopped broker on k-3, and ends with one that has been rebuilt on another disk.
func (c *fullDisks) checksFileSystem(t *testing.T) {
	const unit = "/etc/systemd/system/data.mount"
	m := c.machine(3)
	recorded := strings.TrimSpace(on(t, m, stopBroker+"cut -f 2 /etc/weir-mounts.uuid | tail -n 1"))
	on(t, m, "umount /data; printf '[Mount]\nWhat=/mnt/data\nWhere=/data\nOptions=bind\n' >"+unit+"; systemctl daemon-reload")
	for command, code := range map[string]int{"repair --yes": 1, "doctor": 10, "disk accept-mount k-3 --yes": 1, "disk free --yes": 1} {
		wantAll(t, c.run(t, code, command), "/data has the unit data.mount but is not mounted")
	}
	replacement := c.attach(t, 3, "/mnt/other", "320M")
	on(t, m, "rm "+unit+"; systemctl daemon-reload; mount --bind /mnt/other /data")
	wantAll(t, c.run(t, 1, "repair --yes"), "is not the file system that had the data of /data/kafka (UUID "+recorded+"): that one is still attached")
	on(t, m, "rm /dev/disk/by-uuid/"+recorded+"; touch /data/photo")
	wantAll(t, c.run(t, 1, "repair --yes"), "it has other files, such as /data/photo")
	if written := on(t, m, "rm /data/photo; ls -A /data"); written != "lost+found\n" {
		t.Errorf("the unrelated disk contains %s", written)
	}
	on(t, m, "mkdir /data/kafka; fallocate -l 1M /data/kafka/.weir-reserve") // as after a repair that was killed before it formatted
	wantAll(t, c.run(t, 10, "doctor"), "the log directory /data/kafka is empty or missing")
	c.run(t, 0, "repair --yes --no-verify")
	wantAll(t, on(t, m, "cat /etc/weir-mounts.uuid"), replacement)
	c.wantReserves(t, "32 32 32")
}
