package e2e

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"weir/provision/release"
	"weir/testenv"
)

// The machine has no default route, the cache is empty, and all outbound requests go to a local server that
// counts and drops them. An install makes such requests without WEIR_FETCHED, and must make none with it.
func testInstall_OfflineWithNetworkRefused(t *testing.T) {
	m := tempMachine(t, 9)
	m.Address = ipv6(t, m) // also exercises IPv6
	p := newProject(t, "sources")
	p.writeRelease(t, m, "")
	fetched := filepath.Join(t.TempDir(), "carried by hand")
	r := p.mustOps(t, 0, "stack", "fetch", "--to", fetched)
	wantAll(t, r.stdout, "files, ", "listed in SHA256SUMS", "export WEIR_FETCHED='"+fetched+"'")

	on(t, m, "ip route del default; ! ip route get 192.0.2.1; ! ip -6 route get 2001:db8::1")
	door := refuseNetwork(t)
	t.Setenv("WEIR_CACHE", t.TempDir())
	r = p.mustOps(t, 1, "up", "--yes", "--no-verify")
	wantAll(t, r.stderr, "release kafka 3.9.2", "mvn failed to download 105 files: ", "set WEIR_FETCHED to a directory created by", "refused (http://127.0.0.1:")
	wantCleanOutput(t, r, nil)
	if door.Load() == 0 {
		t.Error("got no refused connection, want a download attempt")
	}

	door.Store(0)
	t.Setenv("WEIR_FETCHED", fetched)
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	wantAll(t, on(t, m, "systemctl is-active weir-kafka; /opt/weir/kafka/current/bin/kafka-topics.sh --version"), "active\n", "3.9.2")
	if n := door.Load(); n > 0 {
		t.Errorf("got %d connections, want none, because the software was fetched before", n)
	}
}

// The manual's commands install a cluster from a workstation without internet access, through a jump host. They run
// against one machine instead of three.
func testOffline_BehindJumpHost(t *testing.T) {
	const carried = "/media/usb/weir"
	guide := fromManual(t, "## Offline (air-gapped) installation")
	create, download, install := guide[0], guide[1], guide[2]
	d := newWorkstation(t, tempMachine(t, 51))
	gate, server := tempMachine(t, 52), tempMachine(t, 53)

	step(t, "prepare the machines", func(t *testing.T) {
		d.install(t, buildPackages(t, "", "deb"))
		d.upload(t, "/usr/local/bin", filepath.Dir(findPulumi(t)), "pulumi")
		d.login(t, []testenv.Machine{server})
		d.run(t, "cd /root/.ssh && mv machines id_ed25519 && rm known_hosts; ip route del default")
		on(t, gate, "ip route del default")
		on(t, server, "ip route del default; iptables -w -I INPUT -s "+d.Address+" -j DROP")
	})
	step(t, "write the stack file", func(t *testing.T) {
		create = replaceOnce(t, create, `--user admin`, "--user ops")
		create = replaceOnce(t, create, `guest@gate.example.org`, "ops@"+gate.Address)
		create = replaceOnce(t, create, `--machine .*`, "--machine db-1="+server.Address)
		d.atTerminal(t, create, "yes\nyes\n")
		d.limitHeap(t, "/root/kafka/Pulumi.prod.yaml")
	})
	step(t, "download on a host without the SSH key", func(t *testing.T) {
		cache, err := release.DefaultDir()
		if err != nil {
			t.Fatal(err)
		}
		online := newProject(t, "prod").withEnv("HOME="+t.TempDir(), "WEIR_CACHE="+cache)
		online.setFile(t, d.run(t, "cat /root/kafka/Pulumi.prod.yaml"))
		dir := t.TempDir()
		args := strings.Fields(replaceOnce(t, download, carried, dir))[1:]
		wantAll(t, online.mustOps(t, 0, args...).stderr, "these OS packages are not included")
		d.upload(t, carried, dir, ".")
	})
	step(t, "install", func(t *testing.T) {
		wantAll(t, d.atTerminal(t, inGuideProject+install, "yes\n"), "cluster prod is healthy")
	})
}

// refuseNetwork points Maven and the proxy environment variables at a local port that closes every connection
// immediately. It returns the connection counter.
func refuseNetwork(t *testing.T) *atomic.Int64 {
	t.Helper()
	door, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = door.Close() })
	connections := new(atomic.Int64)
	go func() {
		for {
			conn, err := door.Accept()
			if err != nil {
				return
			}
			connections.Add(1)
			_ = conn.Close()
		}
	}()
	address := "http://" + door.Addr().String()
	home := t.TempDir() // gives Maven an empty local repository
	if err := os.MkdirAll(filepath.Join(home, ".m2"), 0o755); err != nil {
		t.Fatal(err)
	}
	settings := "<settings><mirrors><mirror><id>refused</id><mirrorOf>*</mirrorOf><url>" + address + "</url></mirror></mirrors></settings>"
	if err := os.WriteFile(filepath.Join(home, ".m2", "settings.xml"), []byte(settings), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("MAVEN_OPTS", "-Duser.home="+home) // Java ignores $HOME
	for _, variable := range []string{"HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy"} {
		t.Setenv(variable, address)
	}
	return connections
}
