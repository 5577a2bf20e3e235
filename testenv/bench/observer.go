package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"weir/provision/kafka"
	kafkacluster "weir/provision/kafka/cluster"
	"weir/provision/remote/timeout"
	"weir/testenv"
)

// On separate machines, a starting JVM and the tool take no CPU time from the other brokers and the clients. These weights
// approximate that on one host. Docker converts shares to the weights of cgroup v2.
const (
	// servingShares is Docker's default. A machine has restartingShares only while its broker does not respond, because writes
	// wait for the broker as soon as it is in an ISR.
	servingShares, restartingShares = 1024, 128
	// toolNiceness gives a tool's threads about a ninth of the weight of the clients' threads.
	toolNiceness = 10
)

// pollInterval is how often the observer queries each broker.
const pollInterval = 100 * time.Millisecond

// observer follows a rolling restart from outside, in the same way for every tool. It lowers the CPU weight of the restarting
// machine, and records when each phase begins.
type observer struct {
	machines []testenv.Machine
	// addresses holds the address of each machine's broker.
	addresses []string
	admin     *kafkacluster.Admin

	mu     sync.Mutex
	events []event
	// controllers holds the machine of the active controller, initially and after each restart.
	controllers []event
}

// observe calls restart at a low priority. It returns an error unless that restarted every broker.
func (o *observer) observe(ctx context.Context, restart func() error) ([]event, error) {
	start := time.Now()
	if err := o.noteController(ctx); err != nil {
		return nil, err
	}
	following, stop := context.WithCancel(ctx)
	defer stop()
	var group errgroup.Group
	for i := range o.machines {
		group.Go(func() error { return o.follow(ctx, following, &group, i) })
	}
	err := atLowPriority(restart)
	stop()
	if err := errors.Join(err, group.Wait()); err != nil {
		return nil, err
	}
	for _, m := range o.machines {
		if err := o.noteRestart(ctx, m, start); err != nil {
			return nil, err
		}
	}
	return timeline(o.events), nil
}

// atLowPriority calls do on a thread with toolNiceness, which the processes that it starts inherit.
func atLowPriority(do func() error) error {
	result := make(chan error)
	go func() {
		// The thread is never unlocked, so that Go discards it.
		runtime.LockOSThread()
		err := unix.Setpriority(unix.PRIO_PROCESS, 0, toolNiceness) // on Linux, 0 is the calling thread
		if err == nil {
			err = do()
		}
		result <- err
	}()
	return <-result
}

// follow polls one broker until following is done.
func (o *observer) follow(ctx, following context.Context, group *errgroup.Group, i int) error {
	m, b := o.machines[i], sarama.NewBroker(o.addresses[i])
	defer b.Close()
	responded, led := true, true
	for timeout.Pause(following, pollInterval) == nil {
		responds, leads := pollBroker(b)
		if leads && !led {
			o.note(&o.events, event{time.Now(), leadershipReturn, m.Name})
		}
		if responds != responded {
			if err := setShares(ctx, m, responds); err != nil {
				return err
			}
			if responds {
				group.Go(func() error { return o.noteController(ctx) })
			}
		}
		responded, led = responds, leads
	}
	return setShares(ctx, m, true)
}

// pollBroker reports whether a broker responds, and whether it leads any of the clients' partitions.
func pollBroker(b *sarama.Broker) (responds, leads bool) {
	config := sarama.NewConfig()
	_ = b.Open(config) // no-op if already open; a failure surfaces in the request
	metadata, err := b.GetMetadata(sarama.NewMetadataRequest(config.Version, []string{clientTopic.Name}))
	if err != nil {
		_ = b.Close()
		return false, false
	}
	self := slices.IndexFunc(metadata.Brokers, func(other *sarama.Broker) bool { return other.Addr() == b.Addr() })
	return true, self >= 0 && len(metadata.Topics) > 0 &&
		slices.ContainsFunc(metadata.Topics[0].Partitions, func(p *sarama.PartitionMetadata) bool { return p.Leader == metadata.Brokers[self].ID() })
}

func setShares(ctx context.Context, m testenv.Machine, serving bool) error {
	shares := restartingShares
	if serving {
		shares = servingShares
	}
	if out, err := exec.CommandContext(ctx, "docker", "update", "--cpu-shares", strconv.Itoa(shares), m.ContainerID).CombinedOutput(); err != nil {
		return fmt.Errorf("set the CPU weight of machine %s: %w\n%s", m.Name, err, out)
	}
	return nil
}

func (o *observer) note(list *[]event, e event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	*list = append(*list, e)
}

func (o *observer) noteController(ctx context.Context) error {
	return await(ctx, func(ctx context.Context) error {
		v, err := o.admin.View(ctx)
		if err != nil {
			return err
		}
		i := slices.Index(o.addresses, v.Brokers[v.Controller])
		if i < 0 {
			return errors.New("no registered broker is the active controller")
		}
		o.note(&o.controllers, event{At: time.Now(), Machine: o.machines[i].Name})
		return nil
	})
}

// noteRestart adds the shutdown and the startup of a machine's broker, with systemd's times.
func (o *observer) noteRestart(ctx context.Context, m testenv.Machine, since time.Time) error {
	stopped, err1 := unitTime(ctx, m, "ActiveExitTimestampMonotonic")
	started, err2 := unitTime(ctx, m, "ExecMainStartTimestampMonotonic")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if stopped.Before(since) {
		return fmt.Errorf("the broker on machine %s was not restarted", m.Name)
	}
	stop := event{stopped, shutdown, m.Name}
	for _, c := range slices.Backward(o.controllers) {
		if c.At.Before(stopped) {
			if c.Machine == m.Name {
				stop.Phase = controllerChange
			}
			break
		}
	}
	o.events = append(o.events, stop, event{started, startup, m.Name})
	return nil
}

// unitTime returns a timestamp of the broker's unit. Containers share the host's monotonic clock.
func unitTime(ctx context.Context, m testenv.Machine, property string) (time.Time, error) {
	out, err := m.Exec(ctx, "systemctl", "show", "--value", "--property", property, kafka.Unit)
	if err != nil {
		return time.Time{}, err
	}
	micros, err := strconv.ParseInt(strings.TrimSpace(out), 10, 64)
	var now unix.Timespec
	err = errors.Join(err, unix.ClockGettime(unix.CLOCK_MONOTONIC, &now))
	return time.Now().Add(time.Duration(micros*1000 - now.Nano())), err
}
