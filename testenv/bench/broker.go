package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// brokerTimeout is how long to wait for a broker to start.
const brokerTimeout = time.Minute

// linked returns a directory that contains the files of a release.
func linked(ctx context.Context, name, version string) (string, error) {
	out, err := exec.CommandContext(ctx, "go", "run", "./provision/release/linked", name, version).Output()
	if err != nil {
		return "", fmt.Errorf("fetch %s %s: %w", name, version, err)
	}
	return strings.TrimSpace(string(out)), nil
}

// startBroker starts a broker on this host, outside any container. It runs until stop is called.
func (l *lab) startBroker(ctx context.Context) (stop func(), err error) {
	software, err := linked(ctx, "kafka", "4.4.0")
	if err != nil {
		return nil, err
	}
	clients, err1 := freeAddress()
	secured, err2 := freeAddress()
	controllers, err3 := freeAddress()
	dir := filepath.Join(l.dir, "broker")
	if err := errors.Join(err1, err2, err3, os.MkdirAll(dir, 0o755)); err != nil {
		return nil, err
	}
	security, err := mtlsListener(dir)
	if err != nil {
		return nil, err
	}
	settings := filepath.Join(dir, "server.properties")
	text := fmt.Sprintf(`process.roles=broker,controller
node.id=1
listeners=CLIENTS://%s,CLOSED://%s,CONTROLLERS://%s
listener.security.protocol.map=CLIENTS:PLAINTEXT,CLOSED:SSL,CONTROLLERS:PLAINTEXT
inter.broker.listener.name=CLIENTS
controller.listener.names=CONTROLLERS
controller.quorum.voters=1@%[3]s
log.dirs=%s/data
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
log.segment.delete.delay.ms=1000
%s`, clients, secured, controllers, dir, security)
	if err := os.WriteFile(settings, []byte(text), 0o644); err != nil {
		return nil, err
	}
	classes := software + "/libs/*"
	format := exec.CommandContext(ctx, "java", "-cp", classes, "kafka.tools.StorageTool", "format", "-t", "AAAAAAAAAAAAAAAAAAAAAQ", "-c", settings)
	if out, err := format.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("format the broker's log directory: %w\n%s", err, out)
	}
	broker := exec.CommandContext(ctx, "java", "-Xmx1g", "-cp", classes, "kafka.Kafka", settings)
	if err := broker.Start(); err != nil {
		return nil, err
	}
	stop = func() {
		l.broker, l.secured = "", ""
		_ = broker.Process.Kill()
		_ = broker.Wait()
		_ = os.RemoveAll(dir)
	}
	for deadline := time.Now().Add(brokerTimeout); ; time.Sleep(100 * time.Millisecond) {
		c, err := net.Dial("tcp", clients)
		if err == nil {
			l.broker, l.secured = clients, secured
			return stop, c.Close()
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			stop()
			return nil, fmt.Errorf("the broker did not accept connections within %s: %w", brokerTimeout, err)
		}
	}
}
