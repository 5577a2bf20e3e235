package storecheck_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/storecheck"
	"weir/provision/kafka/internal/storecopy"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// pki creates and renews the files in a host's source directory.
const pki = `set -e
ec='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
ca() { openssl req -x509 $ec -keyout $1.key -out $1.crt -subj /CN=$1 -days 900; }
issue() { # NAME [EXTENSION [OPTION...]]
  name=$1
  printf '%s\n' subjectAltName=IP:192.168.1.1 "${2:-}" >leaf.ext
  shift; [ $# = 0 ] || shift
  openssl req ${new:-$ec} -keyout $name.key -subj /CN=broker | openssl x509 -req -CA root.crt -CAkey root.key -extfile leaf.ext -out $name.crt "$@"
}
rewrite() { name=$1; shift; openssl "$@" -in $name.key -out rewritten; mv rewritten $name.key; }
[ -e root.crt ] || { ca root; ca other; cp root.crt trust.pem; issue peer; }
`

// host runs a machine's scripts locally, with the real Kafka jars and with its system directories below dir.
type host struct {
	*testing.T
	dir   string
	spec  kafka.Spec
	paths *strings.Replacer
}

func TestStoreCheck_WithJVM(t *testing.T) {
	cache := t.TempDir() // so that the checker is compiled once
	homes := map[string]string{"4.4.0": kafkatest.Software(t, "4.4.0"), "3.9.2": kafkatest.Software(t, "3.9.2")}
	for name, c := range map[string]struct {
		version string
		test    func(*host)
	}{
		"converts keys":             {"4.4.0", convertsKeys},
		"keeps working copies":      {"4.4.0", keepsWorkingCopies},
		"trust in both directions":  {"3.9.2", trustInBothDirections},
		"running Raft clients":      {"4.4.0", runningRaftClients},
		"precheck of own stores":    {"4.4.0", precheckOfOwnStores},
		"precheck of issued stores": {"4.4.0", precheckOfIssuedStores},
	} {
		t.Run(name, func(t *testing.T) {
			h := &host{T: t, dir: t.TempDir(), spec: kafkatest.Combined(c.version)}
			h.spec.Listen([]kafka.Listener{{Name: "PEERS", Protocol: kafka.SSL, Port: 9092}, {Name: "CONTROLLER", Protocol: kafka.SSL, Port: 9093}})
			h.spec.Config = map[string]string{"ssl.keystore.location": h.pair("peer"), "ssl.truststore.location": h.dir + "/trust.pem", "ssl.client.auth": "required"}
			h.spec.Secrets = map[string]string{}
			h.paths = strings.NewReplacer(
				storecheck.CacheDir, cache, "/run/weir/try", h.dir+"/try", "/run/weir-kafka", h.dir+"/copies", storecopy.SavedDir, h.dir+"/saved", "/etc/weir/kafka", h.dir+"/etc", machine.UnitDir, h.dir+"/units",
				h.spec.Release.Link(), homes[c.version], h.spec.Release.Dir(), homes[c.version],
				"chown weir-kafka:", "chown "+strconv.Itoa(os.Getuid()), "if systemctl is-active --quiet", "if true", // the nodes count as running
				"systemctl show --property=InvocationID --value", "cat "+h.dir+"/invocation; :",
			)
			h.shell("")
			c.test(h)
		})
	}
}

func (h *host) pair(name string) string { return fmt.Sprintf("%s/%s.key,%[1]s/%[2]s.crt", h.dir, name) }

// listen adds a listener for applications, with the key store NAME.key,NAME.crt.
func (h *host) listen(name string) {
	h.spec.Listeners = append(h.spec.Listeners, kafka.Listener{Name: strings.ToUpper(name), Protocol: kafka.SSL, Port: 9100 + len(h.spec.Listeners)})
	h.spec.Config["listener.name."+name+".ssl.keystore.location"] = h.pair(name)
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *host) shell(script string) {
	h.Helper()
	c := exec.CommandContext(h.Context(), "sh", "-c", pki+script)
	c.Dir = h.dir
	if out, err := c.CombinedOutput(); err != nil {
		h.Fatalf("%v\n%s", err, out)
	}
}

func (h *host) state() machine.State {
	h.Helper()
	states, err := kafka.States(h.spec)
	h.must(err)
	state := states["m1"]
	for i, f := range state.Files {
		state.Files[i].Path, state.Files[i].Content = h.paths.Replace(f.Path), h.paths.Replace(f.Content)
	}
	return state
}

// install writes the machine's files, and makes the first copies.
func (h *host) install() {
	h.Helper()
	for _, f := range h.state().Files {
		h.must(os.MkdirAll(filepath.Dir(f.Path), 0o700))
		h.must(os.WriteFile(f.Path, []byte(f.Content), 0o600))
	}
	h.want(h.renew())
}

// renew runs the script of the renewal timer, and returns its log.
func (h *host) renew() string {
	h.Helper()
	out, err := exec.CommandContext(h.Context(), "sh", h.dir+"/etc/certificates.sh", "copy").CombinedOutput()
	if err != nil {
		h.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

func (h *host) copyOf(location string) string {
	h.Helper()
	text, err := os.ReadFile(h.dir + "/copies" + location)
	h.must(err)
	return string(text)
}

func (h *host) runner() remote.Runner {
	return remotetest.New("m1").On(remotetest.Any(), func(s remote.Script, stdin []byte) (remote.Result, error) {
		if s.Step == "try" { // it needs systemd
			return remote.Result{}, nil
		}
		var stderr bytes.Buffer
		c := exec.CommandContext(h.Context(), "sh", "-c", h.paths.Replace(s.Text))
		c.Stdin, c.Stderr = bytes.NewReader(stdin), &stderr
		out, err := c.Output()
		if err != nil {
			err = &remote.CommandError{ExitCode: c.ProcessState.ExitCode(), Stderr: stderr.String()}
		}
		return remote.Result{Stdout: out}, err
	})
}

func (h *host) verify() (installed, rejected string) {
	h.Helper()
	report, err := kafka.StoreChecker(h.spec.Release.Link()).Verify(h.Context(), h.runner())
	h.must(err)
	return strings.Join(report.Installed, "\n"), strings.Join(report.Rejected, "\n")
}

// precheck returns why an up with the current spec is refused, or "".
func (h *host) precheck() string {
	h.Helper()
	_, err := machine.Check(h.Context(), h.runner(), machine.Diff("m1", h.state(), machine.Observed{}))
	if refused, is := errors.AsType[*machine.TrialError](err); is {
		return refused.Error()
	}
	h.must(err)
	return ""
}

// want checks that the output has all parts, or that it is empty if no part is given.
func (h *host) want(output string, parts ...string) {
	h.Helper()
	if len(parts) == 0 && output != "" {
		h.Errorf("got %q, want no finding", output)
	}
	for _, part := range parts {
		if !strings.Contains(output, part) {
			h.Errorf("got %q, want %q", output, part)
		}
	}
}

func convertsKeys(h *host) {
	const rsa, pass = "new='-newkey rsa:2048 -nodes' issue $n; ", " -passout pass:example"
	forms := map[string]string{
		"pkcs1":          rsa + "rewrite $n rsa -traditional",
		"sec1":           "issue $n; rewrite $n ec; { openssl ecparam -name prime256v1; cat $n.key; } >both; mv both $n.key",
		"nonewline":      `issue $n; printf %s "$(cat $n.key)" >$n.key; printf %s%s "$(cat $n.crt)" "$(cat root.crt)" >$n.crt`,
		"windows":        `issue $n; sed -i 's/$/\r/; 1s/^/\xef\xbb\xbf/' $n.key; iconv -t UTF-16 $n.crt >wide; mv wide $n.crt`,
		"secretpbes2":    "issue $n; rewrite $n pkcs8 -topk8" + pass,
		"secretpbes1":    "issue $n; rewrite $n pkcs8 -topk8 -v1 PBE-SHA1-3DES" + pass,
		"secretpkcs1":    rsa + "rewrite $n rsa -traditional -aes256" + pass,
		"secretnotinkey": "issue $n",
	}
	var first, renewal string
	for _, name := range slices.Sorted(maps.Keys(forms)) {
		h.listen(name)
		if strings.HasPrefix(name, "secret") {
			h.spec.Secrets["listener.name."+name+".ssl.key.password"] = "example"
		}
		first, renewal = first+"issue "+name+"\n", renewal+"(n="+name+"; "+forms[name]+")\n"
	}
	h.spec.Config["remote.log.metadata.common.client.ssl.truststore.location"] = h.dir + "/plugin.jks"
	h.shell(first + "echo first >plugin.jks")
	h.install()
	h.shell(renewal + "echo renewed >plugin.jks")
	h.want(h.renew())
	h.want(h.copyOf(h.dir+"/plugin.jks"), "renewed")
	for name := range forms {
		source, err := os.ReadFile(h.dir + "/" + name + ".crt")
		h.must(err)
		want, err := certificate.ParseAll(string(source))
		h.must(err)
		if got, err := certificate.ParseAll(h.copyOf(h.pair(name))); err != nil || len(got) != len(want) || !got[0].Equal(want[0]) {
			h.Errorf("%s: the copy does not have the renewed certificates: %v", name, err)
		}
	}
	installed, rejected := h.verify()
	h.want(installed + rejected)
}

func keepsWorkingCopies(h *host) {
	faults := map[string][2]string{
		"mismatch":  {"cp peer.key $n.key", "the private key does not match the certificate"},
		"order":     {"cat other.crt root.crt >>$n.crt", "the chain is out of order"},
		"expired":   {"issue $n '' -days 0", "the certificate expired at"},
		"usage":     {"issue $n extendedKeyUsage=clientAuth", "the certificate does not have the extended key usage serverAuth"},
		"name":      {"issue $n subjectAltName=DNS:example.org", "the certificate is not valid for 192.168.1.1"},
		"truncated": {"head -n 3 peer.crt >$n.crt", "a PEM block (CERTIFICATE) is truncated"},
		"empty":     {": >$n.key", h.dir + "/empty.key is missing or empty"},
		"encrypted": {"rewrite $n pkcs8 -topk8 -passout pass:example", "the private key is encrypted, but ssl.key.password is not set"},
		"peer":      {"issue $n extendedKeyUsage=serverAuth", "the certificate does not have the extended key usage clientAuth (listener CONTROLLER, PEERS)"},
	}
	var first, renewal string
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		if name != "peer" {
			h.listen(name)
		}
		first, renewal = first+"issue "+name+"\n", renewal+"(n="+name+"; "+faults[name][0]+")\n"
	}
	h.listen("unnamed") // its clients do not verify host names, before or after the renewal
	const unnamed = "issue unnamed subjectAltName=DNS:example.org\n"
	h.shell(first + unnamed)
	h.install()
	before := map[string]string{"unnamed": h.copyOf(h.pair("unnamed"))}
	for name := range faults {
		before[name] = h.copyOf(h.pair(name))
	}
	h.shell(renewal + unnamed)
	log := h.renew()
	installed, rejected := h.verify()
	h.want(installed)
	for name, fault := range faults {
		h.want(log, h.pair(name)+": "+fault[1])
		h.want(rejected, h.pair(name)+": "+fault[1])
	}
	for name, text := range before {
		if replaced := h.copyOf(h.pair(name)) != text; replaced != (name == "unnamed") {
			h.Errorf("%s: the copy was replaced: %t", name, replaced)
		}
	}

	h.must(os.RemoveAll(h.dir + "/copies")) // as by a reboot
	installed, _ = h.verify()
	h.want(installed, faults["mismatch"][1], faults["order"][1], faults["peer"][1])
	h.renew()
	for name := range faults {
		if h.copyOf(h.pair(name)) != before[name] {
			h.Errorf("%s: the good copy did not survive the reboot", name)
		}
	}
}

func trustInBothDirections(h *host) {
	h.install()
	key, trust := h.copyOf(h.pair("peer")), h.copyOf(h.dir+"/trust.pem")
	h.shell("issue peer '' -CA other.crt -CAkey other.key; cp other.crt trust.pem")
	h.want(h.renew(), "nodes with the old and the new files would not trust each other")
	if h.copyOf(h.pair("peer")) != key || h.copyOf(h.dir+"/trust.pem") != trust {
		h.Error("a copy was replaced with a file of a CA that the other nodes do not trust")
	}
	h.shell(`rm -r copies; sed 's/if true/if false/' etc/certificates.sh >boot.sh; sh boot.sh copy`) // no node runs yet
	if h.copyOf(h.pair("peer")) != key || h.copyOf(h.dir+"/trust.pem") != trust {
		h.Error("a reboot replaced a copy with a rejected file")
	}
	h.shell("cat root.crt >>trust.pem")
	h.renew()
	if h.copyOf(h.pair("peer")) != key || h.copyOf(h.dir+"/trust.pem") == trust {
		h.Error("with both CAs in the trust store, the first run must take only the trust store")
	}
	if h.want(h.renew()); h.copyOf(h.pair("peer")) == key {
		h.Error("the second run did not take the key store")
	}
	if _, err := os.Stat(h.dir + "/saved"); !errors.Is(err, os.ErrNotExist) {
		h.Errorf("keys stay on disk although no file is rejected: %v", err)
	}
}

// restart simulates a restart of the node with the current copies, and runs the recorder.
func (h *host) restart() {
	h.Helper()
	recorder := raftcert.Recorder([]raftcert.Node{{Unit: kafka.Unit, Config: h.dir + "/etc/server.properties"}})
	h.shell(`mkdir -p copies-raft; date +%s%N >invocation
systemctl() { printf 'MainPID=7\nInvocationID=%s\nExecMainStartTimestamp=%s\n' "$(cat invocation)" "$(date -u)"; }
` + h.paths.Replace(recorder))
}

func runningRaftClients(h *host) {
	h.install()
	h.restart()
	h.shell("issue peer")
	h.want(h.renew())

	key := h.copyOf(h.pair("peer"))
	h.shell("issue peer '' -CA other.crt -CAkey other.key; cat other.crt >>trust.pem")
	h.renew()
	const distrusted = "running Raft clients would reject it"
	if h.want(h.renew(), distrusted, "run ops up first"); h.copyOf(h.pair("peer")) != key {
		h.Error("the listener got a certificate that the Raft clients do not trust")
	}
	h.want(h.precheck())
	h.shell("echo restarted >invocation") // the recorder has not run yet
	installed, rejected := h.verify()
	h.want(installed + rejected)
	h.restart()
	if h.want(h.renew()); h.copyOf(h.pair("peer")) == key {
		h.Error("the key store was not taken after the restart")
	}

	trust := h.copyOf(h.dir + "/trust.pem")
	h.shell("cp other.crt trust.pem")
	if h.want(h.renew(), "would reject the certificates that running Raft clients loaded"); h.copyOf(h.dir+"/trust.pem") != trust {
		h.Error("the listener no longer trusts the certificates of the Raft clients")
	}
	h.restart()
	if h.want(h.renew()); h.copyOf(h.dir+"/trust.pem") == trust {
		h.Error("the trust store was not taken after the restart")
	}
}

func precheckOfOwnStores(h *host) {
	h.shell("openssl pkcs12 -export -in peer.crt -inkey peer.key -passout pass:example -out peer.p12; issue stranger '' -CA other.crt -CAkey other.key")
	h.install()
	h.spec.Config["ssl.keystore.location"] = h.pair("stranger")
	h.want(h.precheck(), "no services were changed", h.pair("stranger")+" is not accepted by trust store", "\nhint: ")
	h.spec.Config["ssl.keystore.location"], h.spec.Secrets["ssl.keystore.password"] = h.dir+"/peer.p12", "wrong"
	h.want(h.precheck(), "Kafka cannot load key store "+h.dir+"/peer.p12: the password is wrong")
	h.spec.Secrets["ssl.keystore.password"] = "example"
	h.want(h.precheck())
}

func precheckOfIssuedStores(h *host) {
	ca, err := certificate.NewCA("test", time.Now())
	h.must(err)
	issued, err := ca.Issue("192.168.1.1", time.Now())
	h.must(err)
	other, err := os.ReadFile(h.dir + "/other.crt")
	h.must(err)
	h.spec = kafkatest.Secured(ca.Certificate)
	h.spec.TLS.Certificates["m1"] = issued.Key + issued.Certificate
	h.want(h.precheck())
	h.spec.TLS.Certificates["m1"] += string(other)
	h.want(h.precheck(), "the chain is out of order")
}
