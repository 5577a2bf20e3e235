//go:build soak

package e2e

import "testing"

func TestMonitoring_RetriesFailedPackage_Soak(t *testing.T) {
	const (
		sections = `kafka: {mode: kraft, version: 4.4.0, allowAnonymous: true,
  heap: 320m, jvmOptions: "` + quickJVM + `", config: {log.cleaner.dedupe.buffer.size: 4194304}}
monitoring: {prometheus: none}
`
		offline = "/etc/apt/apt.conf.d/99offline"
	)
	s := newSSHStack(t, "packages", 1)
	m := s.machines[0]
	on(t, m, `dpkg --purge prometheus-node-exporter && echo 'Dir::Etc::SourceList "/dev/null"; Dir::Etc::SourceParts "/dev/null";' >`+offline)
	wantAll(t, s.up(t, 0, sections), "skipped: apt-get could not install prometheus-node-exporter")
	wantAll(t, s.mustOps(t, 10, "drift").stdout, "prometheus-node-exporter")
	before := s.pids(t, "weir-kafka.service")

	on(t, m, "rm "+offline)
	wantNone(t, s.up(t, 0, sections), "could not install")
	on(t, m, "systemctl is-active weir-node-exporter.service")
	if after := s.pids(t, "weir-kafka.service"); after != before {
		t.Errorf("got broker PID %s, want %s", after, before)
	}
	wantAll(t, s.up(t, 0, sections), "no changes, checked in")
}
