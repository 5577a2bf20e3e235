//go:build soak

package e2e

import (
	"strings"
	"testing"
)

func TestDamage_Crashes_Soak(t *testing.T) {
	c := startDamageCluster(t, oneMachine...)
	c.fill(t, "filler")
	const replica = "/var/lib/weir/kafka/filler-0"
	for name, damage := range map[string]string{"owner": "chown -R root:root " + replica, "checkpoint": "head -c 24 /dev/zero >" + replica + "/leader-epoch-checkpoint"} {
		t.Run(name, func(t *testing.T) {
			c.on(t, "k-1", "systemctl stop weir-kafka; "+damage+"; systemctl start weir-kafka")
			eventually(t, "the broker crashes", func() bool {
				return !strings.Contains(c.on(t, "k-1", "systemctl show --property=NRestarts weir-kafka"), "=0")
			})
			doctor := c.run(t, 10, "doctor")
			wantNone(t, doctor, "wait for startup")
			healthCluster{backupCluster{project: c.project}}.follow(t, doctor)
			if c.awaitInSync(t); c.count(t, "filler") != recreatedRecords {
				t.Errorf("got %d records, want %d", c.count(t, "filler"), recreatedRecords)
			}
		})
	}
	t.Run("old_java", c.oldJava)
	t.Run("killed", c.killed)
	t.Run("failed_preflight_check", c.portTaken)
	t.Run("jvm_option", func(t *testing.T) {
		if err := c.write(c.stack, strings.Replace(c.config, "-XX:SharedArchiveFile=", "-XX:MaxMetaspaceSize=28m -Dunused=", 1)); err != nil {
			t.Fatal(err)
		}
		wantAll(t, c.run(t, 1, "up --yes --no-verify"), "OutOfMemoryError", "correct or revert")
		wantAll(t, c.run(t, 10, "doctor"), "OutOfMemoryError", "correct or revert its edits (kafka.jvmOptions)")
		wantAll(t, c.run(t, 1, "repair --dry-run"), "correct or revert")
		c.apply(t, c.config)
	})
}

// oldJava puts a runtime that calls itself Java 11 first on the PATH.
func (c recreatedCluster) oldJava(t *testing.T) {
	const mainPID = "systemctl show --property=MainPID weir-kafka"
	const problem = "/usr/local/bin/java is Java 11.0.2, but the next start requires Java 17 or newer"
	before := c.on(t, "k-1", mainPID)
	undo(t, c.machine(1), "rm /usr/local/bin/java")
	c.on(t, "k-1", `install -D /bin/false /opt/old/bin/java; echo 'JAVA_VERSION="11.0.2"' >/opt/old/release
		ln -s /opt/old/bin/java /usr/local/bin`)
	wantAll(t, c.run(t, 1, "roll --yes"), "nothing was restarted", problem)
	wantAll(t, c.run(t, 10, "verify --only brokers"), problem)
	doctor := c.run(t, 10, "doctor")
	wantAll(t, doctor, problem)
	wantNone(t, doctor, "ops repair")
	if after := c.on(t, "k-1", mainPID); after != before {
		t.Errorf("got %s, want the broker to keep running with %s", after, before)
	}
}

// diagnosis returns the output of ops doctor, whatever its exit code.
func (c recreatedCluster) diagnosis(t *testing.T) string {
	t.Helper()
	out, err := c.ops(t.Context(), "doctor", "--stack", c.stack)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(out.all())
	return out.all()
}

// killed expects the same diagnosis whether or not the broker has recovered by then.
func (c recreatedCluster) killed(t *testing.T) {
	c.on(t, "k-1", "systemctl restart weir-kafka") // resets the number of restarts
	c.awaitInSync(t)
	c.on(t, "k-1", "systemctl kill --kill-who=main --signal=KILL weir-kafka")
	doctor := c.diagnosis(t)
	wantAll(t, doctor, "killed by SIGKILL", "out of memory")
	wantNone(t, doctor, "ops repair")
	c.awaitInSync(t)
}

// portTaken makes the broker fail for a reason that a preflight check finds while the broker waits for its restart.
func (c recreatedCluster) portTaken(t *testing.T) {
	c.on(t, "k-1", `systemctl stop weir-kafka
		systemd-run --unit=other systemd-socket-activate --listen=0.0.0.0:9092 --accept true
		systemctl start weir-kafka`)
	var doctor string
	eventually(t, "doctor names the port and the exit code", func() bool {
		doctor = c.diagnosis(t)
		return strings.Contains(doctor, "port 9092") && strings.Contains(doctor, "exited with code 1")
	})
	wantNone(t, doctor, "ops repair")
	c.on(t, "k-1", "systemctl stop other")
	c.awaitInSync(t)
}
