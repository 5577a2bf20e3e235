//go:build soak

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const uutilsSections = `kafka:
  mode: kraft
  version: 4.4.0
  heap: 320m
  jvmOptions: "` + quickJVM + `"
  config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1%s}
  tls: {}
  security: {}
users: {app: {read: [numbers], write: [numbers], acls: [{allow: [Create], topics: [numbers]}]}}
`

// A secured cluster runs with the tools of Ubuntu 26.04, and without root's login.
func TestUutils_SecuredCluster_Soak(t *testing.T) {
	system := bareSystem
	bareSystem = "uutils"
	t.Cleanup(func() { bareSystem = system })
	s := newSSHStack(t, bareStack+"-uutils", 84, 85, 86)
	first := s.machines[0]
	wantAll(t, on(t, first, "readlink /usr/bin/date; sudo --version 2>&1; java -version 2>&1; sshd -T"),
		"cargo", "sudo-rs", `version "25`, "permitrootlogin no")
	up := func(t *testing.T, settings string) string {
		file := s.stackFile(t, fmt.Sprintf(uutilsSections, settings))
		s.setFile(t, rewritten(t, file, "privateKeyFile:", "user: ops\n            privateKeyFile:"))
		return s.mustOps(t, 0, "up", "--yes").all()
	}
	step(t, "install", func(t *testing.T) {
		// The sync of uutils would flush every disk.
		for _, m := range s.machines {
			on(t, m, `rm /usr/bin/sync; printf '#!/bin/sh\necho "$@" >>/tmp/global-syncs\n' >/usr/bin/sync; chmod +x /usr/bin/sync`)
		}
		wantNone(t, up(t, ""), "were not checked", "with warnings")
		wantAll(t, s.mustOps(t, 0, "up", "--yes", "--no-verify").all(), "no changes")
		s.mustOps(t, 0, "doctor")
		s.mustOps(t, 0, "drift")
	})
	step(t, "follow the logs", func(t *testing.T) {
		logs := s.start(t, "logs --follow --service kafka "+first.Name)
		logs.until(t, "the last lines are shown", func() bool { return logs.output() != "" })
		s.mustOps(t, 0, "topic", "create", "announced", "--yes")
		logs.until(t, "a new line is shown", func() bool { return strings.Contains(logs.output(), "announced-0") })
	})
	config := loadConfig()
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = userTLSConfig(t, s.ca(t), "app", time.Now())
	var brokers []string
	for _, m := range s.machines {
		brokers = append(brokers, m.Address+":9094")
	}
	numbers := newLedger("numbers", brokers, config)
	step(t, "power failure", func(t *testing.T) {
		o := newOutage(t, s.machines, numbers, 3)
		o.cut(t, map[int]string{0: shortSegments})
		o.awaitISR(t, 3)
		o.check(t)
		s.awaitOps(t, 0, "ok", "verify", "--only", "partitions")
		s.mustOps(t, 0, "topic", "elect", "--yes")
	})
	step(t, "rolling restart", func(t *testing.T) {
		wantAll(t, up(t, ", queued.max.requests: 400"), "receipt: ")
		numbers.check(t)
		for _, m := range s.machines {
			if calls := on(t, m, "cat /tmp/global-syncs 2>/dev/null || :"); calls != "" {
				t.Errorf("%s: got these calls of uutils' sync, want none:\n%s", m.Name, calls)
			}
		}
	})
}
