package verify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// freeInodes is the percentage of inodes that must be free.
const freeInodes = 5

// checkDisk passes if each data directory has 10% of its space free (capped at 50 GiB), at least 1 GiB free
// (512 MiB for ZooKeeper), and 5% of its inodes free. The directories must be on their recorded mounts,
// writable and owned by the service's user, and every broker must report its log directories as online.
func checkDisk(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("querying disks and log directories")
	var wg sync.WaitGroup
	wg.Go(func() { r.fail(c.logDirs(ctx)...) })
	states, err := c.states(ctx, time.Time{})
	if err == nil {
		r.fail(c.unprobedMachines(states)...)
		c.evalDisks(evalMounts(states, r), r)
	}
	wg.Wait()
}

func (c *checker) evalDisks(states []status.Machine, r *recorder) {
	disks, tightest := 0, int64(100)
	for _, s := range states {
		for _, d := range s.Disks {
			disks++
			r.addMachines(s.Name)
			r.fail(c.evalDisk(s.Name, d)...)
			r.note("%s: %s has %s free of %s", s.Name, d.Path, table.Bytes(d.FreeBytes), table.Bytes(d.TotalBytes))
			if d.TotalBytes > 0 {
				tightest = min(tightest, d.FreeBytes*100/d.TotalBytes)
			}
		}
		for _, missing := range s.MissingReserves { // not a failure, because a disk that is low on space must not get one
			r.warn(s.Name + ": " + missing)
		}
		if s.Err == nil && len(s.Disks) < len(s.DataDirs) {
			r.fail(report.Finding{
				Machine: s.Name, Found: "a data directory does not exist or is inaccessible", Expected: "accessible ZooKeeper and Kafka data directories",
				Next: report.SSHTo(c.machine(s.Name), "ls -ld "+remote.QuoteAll(s.DataDirs...)),
			})
		}
	}
	r.summarize("%s writable, at least %d%% free", phrase.Count(disks, "data directory", "data directories"), tightest)
}

func (c *checker) evalDisk(machine string, d status.Disk) (f []report.Finding) {
	add := func(expected, found string, args ...any) {
		f = append(f, report.Finding{
			Machine: machine, Found: fmt.Sprintf(found, args...), Expected: expected,
			Next: report.SSHTo(c.machine(machine), "df -h "+remote.Quote(d.Path)),
		})
	}
	want := status.MinFree(d.Component, d.TotalBytes)
	if d.FreeBytes < want {
		add(fmt.Sprintf("at least %s free", table.Bytes(want)), "%s has %s free of %s", d.Path, table.Bytes(d.FreeBytes), table.Bytes(d.TotalBytes))
		f[0].Next = "enlarge the disk or free up space (docs/data.md#a-full-disk); check the result with " + f[0].Next
	}
	if d.Inodes > 0 && d.FreeInodes < d.Inodes/100*freeInodes {
		add(fmt.Sprintf("at least %d%% of inodes free", freeInodes), "%s has %d of %d inodes free", d.Path, d.FreeInodes, d.Inodes)
	}
	switch {
	case !d.Writable:
		add("a writable file system", "%s is read-only", d.Path)
	case d.User > 0 && d.Owner != d.User:
		add(fmt.Sprintf("a directory owned by the service user (uid %d)", d.User), "%s is owned by uid %d", d.Path, d.Owner)
	case d.User > 0 && d.Mode&0o300 != 0o300:
		add("a directory that is writable by its owner", "%s has mode %04o", d.Path, d.Mode)
	}
	return f
}

// logDirs checks each broker's log directories, because a broker with several of them keeps running when one
// fails.
func (c *checker) logDirs(ctx context.Context) (f []report.Finding) {
	if c.Registry() != nil {
		return nil // brokers before 1.0 do not support DescribeLogDirs (KIP-113)
	}
	return slices.Concat(parallel.Map(brokerMachines(c.cluster), func(name string) []report.Finding { return c.logDirsOf(ctx, name) })...)
}

func (c *checker) logDirsOf(ctx context.Context, name string) (f []report.Finding) {
	disk, err := opsconn.WithBroker(ctx, c.Session, name, func(b *sarama.Broker) (adminapi.Disk, error) {
		return adminapi.ReadDisk(b, rawrequest.Partition{Topic: ProbeTopic}) // the response for all partitions can be large
	})
	add := func(found string, args ...any) {
		f = append(f, report.Finding{
			Machine: name, Found: fmt.Sprintf(found, args...), Expected: "all log directories online",
			Next: report.LogOf(c.machine(name), c.cluster.Kafka.Unit),
		})
	}
	if err != nil {
		add("cannot describe the log directories of broker %d: %v", c.cluster.Kafka.Brokers[name], err)
		f[0].Asked = true
		return []report.Finding{f[0].WithCause(err, report.AllBrokers)}
	}
	for _, dir := range disk.Dirs {
		if dir.Error != "" {
			add("broker %d: log directory %s is offline: %s", c.cluster.Kafka.Brokers[name], table.Clean(dir.Path), dir.Error)
		}
	}
	return f
}
