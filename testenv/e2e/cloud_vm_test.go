package e2e

import (
	"bufio"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// The server accepts nothing from this host. A second machine stands in for its public address, and relays only SSH.
func testCloudVM_BehindNAT(t *testing.T) {
	p, server, relay := newProject(t, bareStack+"-nat"), tempMachine(t, 47), tempMachine(t, 48)
	on(t, relay, "systemctl stop ssh\nsystemd-run --unit=relay --socket-property=ListenStream=22 /lib/systemd/systemd-socket-proxyd "+server.Address+":22")
	on(t, server, "iptables -w -A INPUT -p tcp --syn -s "+bareAddress(t, 1)+" -j DROP")

	p.mustOps(t, 0, "init", "-m", "vm=root@"+relay.Address, "-i", server.PrivateKeyFile, "--known-hosts", newFile(t, "known_hosts", relay.Address+" "+server.HostKey+"\n"))
	written := rewritten(t, p.file(t), "diskReserve: 1g", "heap: 384m\n      jvmOptions: "+quickJVM+"\n      bind: 0.0.0.0")
	edit := func(t *testing.T, pairs ...string) {
		t.Cleanup(func() { p.setFile(t, written) })
		p.setFile(t, rewritten(t, written, pairs...))
	}

	step(t, "preflight suggests the addresses that init wrote", func(t *testing.T) {
		edit(t, "address: "+server.Address+", sshAddress: ", "address: ", "      bind: 0.0.0.0\n", "")
		wantAll(t, p.mustOps(t, 10, "preflight").all(), "set address: "+server.Address+", with sshAddress: "+relay.Address)
	})
	step(t, "kafka.bind does not hide a foreign address from monitoring", func(t *testing.T) {
		edit(t, "address: "+server.Address+", sshAddress: ", "address: ")
		wantAll(t, p.mustOps(t, 10, "preflight").all(), "with sshAddress: "+relay.Address)
	})
	step(t, "preflight reports an old systemd", func(t *testing.T) {
		undo(t, server, "mv /lib/systemd/systemd.real /lib/systemd/systemd")
		on(t, server, `cd /lib/systemd; mv systemd systemd.real
printf '#!/bin/sh\n/lib/systemd/systemd.real "$@" | /bin/grep -v ^LoadCredential=\n' >systemd; chmod 0755 systemd`)
		wantAll(t, p.mustOps(t, 10, "preflight").all(), "systemd does not support LoadCredential, which is required by job-exporter")
	})
	step(t, "preflight reports a blocked metrics port", func(t *testing.T) {
		undo(t, server, "iptables -w -D INPUT -p tcp --dport 9390 -j DROP")
		on(t, server, "iptables -w -A INPUT -p tcp --dport 9390 -j DROP")
		output := p.mustOps(t, 0, "preflight").all()
		wantAll(t, output, "no response from "+server.Address+":9390")
		wantNone(t, output, "systemd ignores", "sshd refuses")
	})
	step(t, "kafka.bind opens only Kafka's ports", func(t *testing.T) {
		wantAll(t, p.mustOps(t, 0, "up", "--yes").all(), "is healthy", "ops open --stack "+p.stack+" monitoring")
		listening := strings.ReplaceAll(on(t, server, "ss -Hltn"), "]", "") // the JVM has an IPv4-mapped address
		for _, port := range []string{"9090", "9390", "9391", "9393"} {
			wantAll(t, listening, server.Address+":"+port)
		}
		wantNone(t, listening, server.Address+":9096")
		edit(t, "bind: address, ", "")
		wantAll(t, p.mustOps(t, 0, "preview").all(), "kafka.bind also opens the monitoring ports")
	})
	step(t, "open reaches the dashboard", func(t *testing.T) {
		url := p.open(t)
		wantAll(t, fetchPage(t, url), "Kafka cluster "+p.stack)
		wantAll(t, fetchPage(t, strings.Replace(url, "consoles/weir.html", "api/v1/query?query=up", 1)), `"status":"success"`)
	})
	step(t, "preflight and doctor report disabled forwarding", func(t *testing.T) {
		on(t, server, "echo 'DisableForwarding yes' >/etc/ssh/sshd_config.d/hardened.conf; systemctl restart ssh")
		for _, command := range []string{"preflight", "doctor"} {
			output := p.mustOps(t, 10, command).all()
			wantAll(t, output, "sshd refuses the tunnel", "DisableForwarding no", "AllowTcpForwarding local")
			wantNone(t, output, "--slow", "open failed", "ops logs")
		}
		on(t, server, `printf 'Match User root\n  DisableForwarding no\n  AllowTcpForwarding local\n' >>/etc/ssh/sshd_config; systemctl restart ssh`)
		p.mustOps(t, 0, "doctor")
	})
}

// open runs ops open until the test ends, and returns the URL that it prints.
func (p project) open(t *testing.T, args ...string) string {
	t.Helper()
	cmd := p.command(t.Context(), append([]string{"open"}, args...)...)
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context stops it
	url, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("ops open printed no URL: %v", err)
	}
	return strings.TrimSpace(url)
}

func fetchPage(t *testing.T, url string) string {
	t.Helper()
	response, err := (&http.Client{Timeout: time.Minute}).Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}
