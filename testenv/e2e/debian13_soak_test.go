//go:build soak

package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
	"weir/testenv/child"
)

// debian13Sections makes the machines compile or run each of weir's Java sources: the token validator, the checks of key
// stores and of a class that a setting names, and Connect's supervisor and plugin. The class data archive stays out of the
// shared directory, because it would replace the one for Java 17.
const debian13Sections = `kafka:
  mode: kraft
  version: 4.4.0
  voters: [%s]
  allowAnonymous: true
  heap: 320m
  jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=` + debian13Archive + `"
  config:
    metric.reporters: org.apache.kafka.common.metrics.JmxReporter
    log.cleaner.dedupe.buffer.size: 4194304
    offsets.topic.num.partitions: 1
  tls: {}
  security: {oauth: {issuer: %q, jwksUrl: %q, audience: %s, caCertificate: %q}}
users:
  reports: {authentication: oauth, read: [orders], write: [orders]}
topics: [{name: orders, partitions: 2}]
connect: {machines: [%s], heap: 256m, jvmOptions: "` + quickJVM + `"}
monitoring: {interval: 5s}
`

const debian13Archive = "/var/cache/kafka/classes.jsa"

// A secured cluster runs on Debian 13, which has Java 21, OpenSSH 10 and systemd 257. weir installs Java on one of the machines.
func TestDebian13_SecuredCluster_Soak(t *testing.T) {
	system := bareSystem
	bareSystem = "debian13"
	t.Cleanup(func() { bareSystem = system })
	s := newSSHStack(t, bareStack+"-debian13", 81, 82)
	first, second := s.machines[0], s.machines[1]
	wantAll(t, on(t, first, "cat /etc/os-release; java -version 2>&1"), `VERSION_ID="13"`, `version "21.`)
	on(t, second, "dpkg --purge --force-depends openjdk-21-jre-headless")
	idp := kafkatest.NewIdentityProvider(t, bareAddress(t, 1), child.Port(t))
	idp.Start(t)
	o := idp.OAuth
	sections := fmt.Sprintf(debian13Sections, first.Name, o.Issuer, o.JWKSURL, o.Audience, o.CACertificate, first.Name)
	s.declare(t, sections)
	ops := func(t *testing.T, code int, args ...string) string {
		t.Helper()
		return s.loggedOps(t, code, append(args, "--stack", s.stack)...)
	}

	step(t, "install", func(t *testing.T) {
		wantNone(t, ops(t, 0, "preflight"), "openjdk-17")
		wantAll(t, ops(t, 0, "preview"), "openjdk-21-jre-headless")
		wantNone(t, s.mustOps(t, 0, "up", "--yes").all(), "were not checked") // up also runs verify
		wantAll(t, on(t, second, "java -version 2>&1"), `version "21.`)
		wantAll(t, ops(t, 0, "up", "--no-verify"), "no changes")
	})

	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, clientTLSConfig(t, s.ca(t), certificate.Pair{})
	sasl := &config.Net.SASL
	sasl.Enable, sasl.Version, sasl.Mechanism, sasl.TokenProvider = true, sarama.SASLHandshakeV1, sarama.SASLTypeOAuth, fixedToken(idp.Token(t, "reports", nil))
	brokers := []string{first.Address + ":9096", second.Address + ":9096"}
	step(t, "tokens are accepted", func(t *testing.T) {
		if err := rollout.Wait(t.Context(), settleTimeout, func(context.Context) error { return connectAll(config, brokers) }, nil); err != nil {
			t.Fatal(err)
		}
	})

	step(t, "a missing class is refused", func(t *testing.T) {
		s.declare(t, strings.Replace(sections, "JmxReporter", "MissingReporter", 1))
		wantAll(t, ops(t, 1, "up", "--yes", "--no-verify"), "MissingReporter", "docs/plugins.md#missing-classes")
		s.up(t, 0, sections)
	})

	step(t, "restart with the class data archive", func(t *testing.T) {
		const useArchive = `java -Xshare:on -XX:SharedArchiveFile=` + debian13Archive + ` -cp "$(readlink -f /opt/weir/kafka/current)/libs/*" -version`
		eventuallyWithin(t, 5*time.Minute, "Java accepts the class data archive", func() bool {
			_, err := second.Exec(t.Context(), "sh", "-c", useArchive)
			return err == nil || !pace(t.Context(), 2*time.Second)
		})
		ops(t, 0, "roll", "--only", second.Name, "--yes")
	})

	step(t, "inspect", func(t *testing.T) {
		ops(t, 0, "status")
		ops(t, 0, "doctor")
		ops(t, 0, "drift")
		wantAll(t, ops(t, 0, "logs", "--lines", "5"), first.Name)
	})

	// In a container, root cannot read the memory maps of other users' processes, so a unit of root stands in for the broker's.
	step(t, "needrestart skips weir's units", func(t *testing.T) {
		invocation := func(unit string) string { return on(t, second, "systemctl show --property InvocationID "+unit) }
		on(t, second, `set -e
apt-get update -q
DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends needrestart
cp /usr/bin/sleep /usr/bin/outdated
for unit in weir-outdated other-outdated; do systemd-run --service-type=exec --unit $unit /usr/bin/outdated 600; done
cp --remove-destination /usr/bin/sleep /usr/bin/outdated`)
		own, other := invocation("weir-outdated"), invocation("other-outdated")
		out := on(t, second, "needrestart -l -r a 2>&1")
		if invocation("weir-outdated") != own || invocation("other-outdated") == other {
			t.Errorf("got this output of needrestart, want a restart of only other-outdated.service:\n%s", out)
		}
		on(t, second, "systemctl stop weir-outdated other-outdated")
	})

	step(t, "remove", func(t *testing.T) {
		ops(t, 0, "down", "--yes")
		if units := on(t, first, "systemctl list-units --no-legend --state=running 'weir-*'"); units != "" {
			t.Errorf("got running units, want none:\n%s", units)
		}
	})

	step(t, "sshd blocks the workstation after failed logins", func(t *testing.T) {
		host := sshHost(second)
		host.User = "nobody"
		eventually(t, "sshd drops the connection", func() bool {
			client, err := remote.Dial(t.Context(), host)
			if err == nil {
				t.Fatal("got a login as the user nobody, want an error; closing it returned", client.Close())
			}
			return errors.Is(err, remote.ErrDropped)
		})
		t.Setenv(timeout.Variable, "1") // otherwise the retries outlast the penalty
		wantAll(t, ops(t, 10, "preflight"), "sshd is not accepting connections", "PerSourcePenalties")
	})
}
