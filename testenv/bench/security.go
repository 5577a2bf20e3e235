package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"weir/provision/kafka/security/certificate"
)

// securitySent is the number of messages per producer run.
const securitySent = 10 * million

// measureSecurity measures the overhead of security by running the jobs against two listeners of one broker: a
// plaintext one, and an mTLS one like that of a secured cluster.
func measureSecurity(ctx context.Context, l *lab) (findings, error) {
	stop, err := l.startBroker(ctx)
	if err != nil {
		return findings{}, err
	}
	defer stop()
	plain, err := l.input(ctx, articlePages, millions*million)
	if err != nil {
		return findings{}, err
	}
	plainCalculator, err := newCalculator()
	if err != nil {
		return findings{}, err
	}
	tlsCalculator, secured := plainCalculator, *plain
	secured.brokers = l.secured
	tlsCalculator.command = func(in *input, dir string) []string {
		return append([]string{"env", l.credentialsEnv()}, plainCalculator.command(in, dir)...)
	}

	sends := timing("Produce 1M messages: `weir-producer`, plaintext", 0)
	sendsMore := slower("… mTLS", sends, 0)
	sendsCPU := timing("… CPU time, plaintext", 0)
	sendsMoreCPU := slower("… CPU time, mTLS", sendsCPU, 0)
	counts := timing("Aggregate 10M messages (1 core): `weir-popularity`, plaintext", 0)
	countsMore := slower("… mTLS", counts, 0)
	countsCPU := timing("… CPU time, plaintext", 0)
	countsMoreCPU := slower("… CPU time, mTLS", countsCPU, 0)
	for i := range 2 * int(numRuns) {
		if i%4 == 1 || i%4 == 2 {
			err = errors.Join(l.send(ctx, i, l.secured, sendsMore, sendsMoreCPU), l.measureCount(ctx, tlsCalculator, &secured, countsMore, countsMoreCPU))
		} else {
			err = errors.Join(l.send(ctx, i, l.broker, sends, sendsCPU), l.measureCount(ctx, plainCalculator, plain, counts, countsCPU))
		}
		if err != nil {
			return findings{}, err
		}
	}
	return findings{rows: []*measurement{sends, sendsMore, sendsCPU, sendsMoreCPU, counts, countsMore, countsCPU, countsMoreCPU}}, nil
}

// send runs the producer once on a new topic.
func (l *lab) send(ctx context.Context, run int, address string, wall, cpu *measurement) error {
	in := &input{topic: fmt.Sprintf("bench-security-%d", run), brokers: l.broker}
	if err := in.makeTopics(1); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, job("producer"), "--bootstrap-server", address, "--topic", in.topic, "--seed", "1", "--quiet",
		"--metrics-address", "127.0.0.1:0", "--throughput", "-1", "--num-records", fmt.Sprint(securitySent))
	if address == l.secured {
		cmd.Env = append(os.Environ(), l.credentialsEnv())
	}
	began := time.Now()
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("weir-producer: %w\n%s", err, output)
	}
	per := func(d time.Duration) time.Duration { return d * million / securitySent }
	l.record(wall, per(time.Since(began)))
	l.record(cpu, per(cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()))
	return nil
}

// credentialsEnv returns the environment variable through which the jobs find their certificate, as systemd
// would set it.
func (l *lab) credentialsEnv() string {
	return "CREDENTIALS_DIRECTORY=" + filepath.Join(l.dir, "broker")
}

// mtlsListener generates certificates in dir and returns the broker settings for a listener that requires
// client certificates.
func mtlsListener(dir string) (string, error) {
	now := time.Now()
	ca, err := certificate.NewCA("bench", now)
	if err != nil {
		return "", err
	}
	broker, err1 := ca.Issue("127.0.0.1", now)
	user, err2 := ca.IssueUser("job", now)
	for name, text := range map[string]string{
		"broker.pem": broker.Key + broker.Certificate, "authority.pem": ca.Certificate, "kafka.pem": user.Key + user.Certificate + ca.Certificate,
	} {
		err1 = errors.Join(err1, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return fmt.Sprintf(`listener.name.closed.ssl.client.auth=required
listener.name.closed.ssl.keystore.type=PEM
listener.name.closed.ssl.keystore.location=%[1]s/broker.pem
listener.name.closed.ssl.truststore.type=PEM
listener.name.closed.ssl.truststore.location=%[1]s/authority.pem
`, dir), errors.Join(err1, err2)
}
