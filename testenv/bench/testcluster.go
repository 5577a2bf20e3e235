package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"weir/ops/testcluster"
	"weir/provision/kafka"
	"weir/provision/release"
	"weir/provision/remote/parallel"
	"weir/testenv"
)

const (
	// maxStartRatio is the target for the start of a test cluster, relative to its floor.
	maxStartRatio = 1.5
	// firstWriteTimeout allows for three brokers on a busy host.
	firstWriteTimeout = 3 * time.Minute
	// plainName names the floor's network, and is the prefix of its images and containers.
	plainName = "weir-bench-plain"
)

//go:embed testcluster_floor.sh
var plainScript string

// measureTestCluster measures the time until a client's first acknowledged write.
func measureTestCluster(ctx context.Context, l *lab) (found findings, _ error) {
	for _, c := range []struct {
		name string
		testcluster.Options
	}{{"1 broker", testcluster.Options{}}, {"1 secured broker", testcluster.Options{User: "bench"}}, {"3 brokers", testcluster.Options{Brokers: 3}}} {
		ours, floor := timing("First write to a new test cluster: "+c.name, 0), timing("… the same Kafka in plain containers", 0)
		ours.atMost(maxStartRatio, floor)
		if err := l.compareStarts(ctx, c.Options, ours, floor); err != nil {
			return found, err
		}
		reused, killed := timing("… reused, after 20 topics and 5 groups", 0), timing("… reused, after a killed run", 0)
		reused.atMost(maxReuseRatio, floor)
		killed.atMost(maxReuseRatio, floor)
		if err := l.measureReuse(ctx, c.Options, reused, killed); err != nil {
			return found, err
		}
		found.rows = append(found.rows, ours, reused, killed, floor)
	}
	return found, nil
}

func (l *lab) compareStarts(ctx context.Context, o testcluster.Options, ours, floor *measurement) error {
	var plain plainCluster
	defer func() { _ = docker(context.WithoutCancel(ctx), append([]string{"rmi"}, plain.names...)...) }()
	if err := withTestCluster(ctx, o, func(c *testcluster.Cluster) error { return plain.copy(ctx, c) }); err != nil { // it also warms the caches
		return err
	}
	for range numRuns {
		began := time.Now()
		write := func(into *measurement, client []kgo.Opt) error {
			defer func() { l.record(into, time.Since(began)) }()
			return firstWrite(ctx, client)
		}
		if err := withTestCluster(ctx, o, func(c *testcluster.Cluster) error { return write(ours, clientOf(c)) }); err != nil {
			return err
		}
		began = time.Now()
		if err := plain.run(ctx, func() error { return write(floor, plain.client) }); err != nil {
			return err
		}
	}
	return nil
}

func withTestCluster(ctx context.Context, o testcluster.Options, use func(*testcluster.Cluster) error) error {
	c, err := testcluster.Start(ctx, o)
	if err != nil {
		return err
	}
	return errors.Join(use(c), c.Close())
}

// clientOf returns the options of a client that retries quickly.
func clientOf(c *testcluster.Cluster) []kgo.Opt {
	const retry = 100 * time.Millisecond
	all := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(c.Bootstrap, ",")...), kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1), kgo.DisableIdempotentWrite(),
		kgo.MetadataMinAge(retry), kgo.RetryBackoffFn(func(int) time.Duration { return retry }),
	}
	if c.User == "" {
		return all
	}
	roots := x509.NewCertPool()
	ca, _ := os.ReadFile(c.Authority) // without it, the write fails
	roots.AppendCertsFromPEM(ca)
	return append(all, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}), kgo.SASL(scram.Auth{User: c.User, Pass: c.Password}.AsSha512Mechanism()))
}

func firstWrite(ctx context.Context, options []kgo.Opt) error {
	ctx, cancel := context.WithTimeout(ctx, firstWriteTimeout)
	defer cancel()
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ; ; time.Sleep(50 * time.Millisecond) {
		if err = client.Ping(ctx); err == nil {
			err = client.ProduceSync(ctx, &kgo.Record{Topic: "first"}).FirstErr()
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// plainCluster has an image for each machine of a test cluster, which runs Kafka without systemd or SSH.
type plainCluster struct {
	names     []string
	addresses map[string]string
	client    []kgo.Opt
}

func (p *plainCluster) copy(ctx context.Context, c *testcluster.Cluster) error {
	p.client, p.addresses = clientOf(c), map[string]string{}
	port, format := kafka.DefaultControllerPort, []string{"sh", "-c", plainScript, "sh", "--cluster-id", "weirAAAAAAAAAAAAAAAAAQ"}
	if c.User != "" {
		port, format = kafka.DefaultControllersPort, append(format, "--add-scram", fmt.Sprintf("SCRAM-SHA-512=[name=%s,password=%s]", c.User, c.Password))
	}
	var voters []string
	for id, broker := range strings.Split(c.Bootstrap, ",") {
		name := plainName + "-" + c.Machines[id]
		p.addresses[name], _, _ = strings.Cut(broker, ":")
		p.names, voters = append(p.names, name), append(voters, fmt.Sprintf("%d@%s:%d:weir%[1]dAAAAAAAAAAAAAAAAQ", id, p.addresses[name], port))
	}
	for i, machine := range c.Machines {
		if _, err := (testenv.Machine{Stack: c.Name, Name: machine}).Exec(ctx, append(format, "--initial-controllers", strings.Join(voters, ","))...); err != nil {
			return err
		}
		if err := docker(ctx, "commit", "--change", "LABEL weir.stack="+stack, "weir-"+c.Name+"-"+machine, p.names[i]); err != nil {
			return err
		}
	}
	return nil
}

// run starts the containers at the addresses that their files name.
func (p *plainCluster) run(ctx context.Context, use func() error) error {
	first := p.addresses[p.names[0]]
	if err := docker(ctx, "network", "create", "--subnet", first[:strings.LastIndex(first, ".")]+".0/24", plainName); err != nil {
		return err
	}
	err := errors.Join(parallel.Map(p.names, func(name string) error {
		return docker(ctx, "run", "--detach", "--name", name, "--network", plainName, "--ip", p.addresses[name],
			"--volume", release.Shared()+":"+testenv.SharedDir, name, "sh", "/floor.sh")
	})...)
	if err == nil {
		err = use()
	}
	ctx = context.WithoutCancel(ctx)
	return errors.Join(err, docker(ctx, append([]string{"rm", "--force"}, p.names...)...), docker(ctx, "network", "rm", plainName))
}

func docker(ctx context.Context, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, firstWriteTimeout)
	defer cancel()
	if out, err := exec.CommandContext(ctx, "docker", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("docker %s: %w\n%s", args[0], err, out)
	}
	return nil
}
