package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"weir/testenv"
)

// preflightReport holds the documented fields of `ops preflight -o json`.
type preflightReport struct {
	result
	Fit    bool `json:"fit"`
	Checks []struct {
		Name     string    `json:"name"`
		Outcome  string    `json:"outcome"`
		Findings []finding `json:"findings"`
	} `json:"checks"`
}

type finding struct {
	Machine, Severity, Found, Expected, Evidence, Next string
}

// preflight runs `ops preflight`, checks its exit code and returns the report.
func (p project) preflight(t *testing.T, code int, args ...string) preflightReport {
	t.Helper()
	c := preflightReport{result: p.mustOps(t, code, append([]string{"preflight", "-o", "json"}, args...)...)}
	if err := json.Unmarshal([]byte(c.stdout), &c); err != nil {
		t.Fatalf("preflight -o json: %v\n%s", err, c.all())
	}
	if c.Fit != (code == 0) {
		t.Errorf("got exit code %d and fit=%v, want them to agree", code, c.Fit)
	}
	return c
}

// refusal returns the finding with which a check rejects a machine, or the zero value if there is none.
func (c preflightReport) refusal(check, machine string) finding {
	return c.finding(check, machine, "refuse")
}

func (c preflightReport) finding(check, machine, severity string) finding {
	for _, result := range c.Checks {
		for _, f := range result.Findings {
			if result.Name == check && f.Machine == machine && f.Severity == severity && f.Expected != "" && f.Next != "" {
				return f
			}
		}
	}
	return finding{}
}

// refused returns the names of the checks that rejected any machine.
func (c preflightReport) refused() (names []string) {
	for _, result := range c.Checks {
		if result.Outcome == "refused" {
			names = append(names, result.Name)
		}
	}
	return names
}

// wrongClock simulates clock skew. Containers share the host's clock, so it replaces the date program instead.
func wrongClock(shift string) func(*testing.T, testenv.Machine) {
	return func(t *testing.T, m testenv.Machine) {
		t.Helper()
		undo(t, m, "mv /usr/bin/date.right /usr/bin/date")
		on(t, m, "mv /usr/bin/date /usr/bin/date.right\n"+
			"printf '#!/bin/sh\\nexec /usr/bin/date.right -d \""+shift+"\" \"$@\"\\n' >/usr/bin/date; chmod 0755 /usr/bin/date")
	}
}

// withoutIPv6 hides any IPv6 addresses that other tests have assigned to a machine.
func withoutIPv6(t *testing.T, m testenv.Machine) {
	t.Helper()
	undo(t, m, "mv /srv/right/ip $(command -v ip); rmdir /srv/right")
	on(t, m, `ip=$(command -v ip); mkdir /srv/right; mv $ip /srv/right/ip # which goes by its name
printf '#!/bin/sh\nexec /srv/right/ip -4 "$@"\n' >$ip; chmod 0755 $ip`)
}

func mounted(options, dir string) func(*testing.T, testenv.Machine) {
	return func(t *testing.T, m testenv.Machine) {
		t.Helper()
		undo(t, m, "umount "+dir+"; rmdir "+dir+" 2>/dev/null || true")
		on(t, m, "mkdir -p "+dir+"; mount -t tmpfs -o "+options+" none "+dir)
	}
}

// testPreflight_ReportsMachineAndCheck runs only preflight, and covers the findings that
// testUp_RejectsMachinesThatAreNotFit does not already test through ops up.
func testPreflight_ReportsMachineAndCheck(t *testing.T) {
	machines := bareMachines(t, 1, 2)
	first, second := machines[0], machines[1]
	p := newProject(t, "refused")
	for _, c := range []struct {
		name, rest, second string
		arrange            func(*testing.T, testenv.Machine)
		check, severity    string
		wantFound          string
	}{
		{name: "healthy machines"},
		{name: "clock two hours ahead", arrange: wrongClock("2 hours"), check: "clock", severity: "refuse", wantFound: "ahead"},
		{name: "clock ten seconds behind", arrange: wrongClock("10 seconds ago"), check: "clock", severity: "advise", wantFound: "behind"},
		{name: "clock skew with the check disabled", arrange: wrongClock("2 hours"), rest: "\n    os: {skipChecks: [clock]}"},
		{
			name: "data directory on tmpfs", arrange: mounted("size=2g", "/srv/fast"), check: "storage", severity: "refuse", wantFound: "does not persist across reboots",
			rest: "\n    kafka: {dataDir: /srv/fast/kafka}\n    zookeeper: {}",
		},
		{
			name: "data directory on a read-only mount", arrange: mounted("size=2g,ro", "/srv/fixed"), check: "storage", severity: "refuse", wantFound: "read-only",
			rest: "\n    kafka: {dataDir: /srv/fixed/kafka}\n    zookeeper: {}",
		},
		{name: "software on a noexec mount", arrange: mounted("size=1g,noexec", "/opt/weir"), check: "storage", severity: "refuse", wantFound: "noexec"},
		{name: "heaps larger than memory", rest: "\n    kafka: {heap: 4000g}\n    zookeeper: {}", check: "memory", severity: "refuse", wantFound: "JVM heaps use"},
		{
			name: "address not assigned to the machine", check: "names", severity: "refuse", wantFound: "is not one of the machine's addresses",
			second: fmt.Sprintf("{name: bare-2, address: %s, sshAddress: %s, hostKey: %s}", bareAddress(t, 200), second.Address, second.HostKey),
		},
		{
			name: "same host declared twice", check: "names", severity: "refuse", wantFound: "same host as machine bare-1",
			second: fmt.Sprintf("{name: bare-2, address: %q, hostKey: {{.first.HostKey}}}", ipv6(t, first)),
		},
		{
			name: "metrics port in use", rest: "\n    zookeeper: {heap: 256m}\n    kafka: {heap: 256m}\n    monitoring: {prometheus: none}",
			arrange: func(t *testing.T, m testenv.Machine) {
				undo(t, m, "systemctl stop taken")
				on(t, m, `systemd-run --unit=taken perl -MIO::Socket::INET -e 'my $taken = IO::Socket::INET->new(LocalPort => 9391, Listen => 5) or die; sleep'
timeout 60 sh -c 'until ss -ltn | grep -q :9391; do sleep 0.1; done'`)
			},
			check: "ports", severity: "refuse", wantFound: "port 9391, required by weir-kafka.service, is in use by perl (pid ",
		},
		{
			name: "IPv6 bind address without IPv6", rest: "\n    zookeeper: {heap: 256m}\n    kafka: {heap: 256m, bind: \"::\"}", arrange: withoutIPv6,
			check: "names", severity: "refuse", wantFound: "IPv6 is disabled",
		},
		{
			name: "missing command", check: "tools", severity: "refuse", wantFound: "missing commands: flock",
			arrange: func(t *testing.T, m testenv.Machine) {
				undo(t, m, "mv /usr/bin/flock.away /usr/bin/flock")
				on(t, m, "mv /usr/bin/flock /usr/bin/flock.away")
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			refusal{second: c.second, rest: c.rest}.write(t, p, map[string]any{"first": first, "second": second})
			if c.arrange != nil {
				c.arrange(t, second)
			}
			code := map[bool]int{true: 10, false: 0}[c.severity == "refuse"]
			got := p.preflight(t, code)
			if c.check != "" {
				if f := got.finding(c.check, second.Name, c.severity); !strings.Contains(f.Found, c.wantFound) {
					t.Errorf("got this report, want a finding of check %s with severity %s for %s that contains %q:\n%s", c.check, c.severity, second.Name, c.wantFound, got.stdout)
				}
			}
			for _, other := range got.refused() {
				// An address that belongs to no machine also fails the reachability check.
				if other != c.check && !(c.check == "names" && other == "reach") {
					t.Errorf("got a failure of check %s too, want it to pass:\n%s", other, got.stdout)
				}
			}
		})
	}
}

func testPreflight_DoesNotModifyMachines(t *testing.T) {
	machines := bareMachines(t, 1, 2)
	first, second := machines[0], machines[1]
	p := newProject(t, "refused")
	refusal{}.write(t, p, map[string]any{"first": first, "second": second})
	withoutJava(t, first, second) // makes preflight query the package manager too
	before := []string{fingerprint(t, first), fingerprint(t, second)}
	r := p.mustOps(t, 10, "preflight")
	wantAll(t, r.stdout, "FAILED   java ", "bare-2: cannot install openjdk-17-jre-headless", "are NOT ready: 1 error,")
	wantUnchanged(t, first, before[0])
	wantUnchanged(t, second, before[1])
}

func testPreflight_WorksWithoutProjectOrContainers(t *testing.T) {
	m := bareMachine(t, 1)
	p := newProject(t, "refused")
	elsewhere := newFile(t, "Pulumi.elsewhere.yaml", fmt.Sprintf(
		"config:\n  weir:cluster:\n    machines: [{name: bare-1, address: %s}]\n    ssh: {privateKeyFile: %s, knownHosts: %s}\n", m.Address, m.PrivateKeyFile, m.KnownHosts))
	p.preflight(t, 0, "--stack-file", elsewhere)

	// Containers that do not exist yet are accepted, because up would create them.
	p = p.forStack("unmade")
	p.setFile(t, strings.ReplaceAll(stackConfig, "172.30.78.", "172.30.250."))
	r := p.mustOps(t, 0, "preflight")
	wantAll(t, r.stdout, "weir-1, weir-2, weir-3: container is missing or stopped; `bin/ops up --stack unmade` will create and start it", "no machine is reachable", "are ready")
}

func testPreflight_UsesSudoPasswordSecret(t *testing.T) {
	machines := bareMachines(t, 1, 2)
	newUsers(t, machines[1])
	p := newProject(t, "refused")
	p.initPulumiStack(t)
	refusal{
		second:  "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: anna}",
		secrets: map[string]string{"sudoPassword": usersPassword},
	}.write(t, p, map[string]any{"first": machines[0], "second": machines[1]})
	r := p.preflight(t, 0)
	wantNone(t, r.all(), usersPassword)
}
