//go:build soak

package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/security/certificate"
	"weir/testenv"
)

// losable is a secured cluster on three machines that weir does not create, so that a lost one stays down.
type losable struct {
	securedCluster
	network string
	booted  int
}

func newLosable(t *testing.T, p project, stack, network string) *losable {
	t.Helper()
	c := &losable{securedCluster: securedCluster{project: p.forStack(stack)}, network: network}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	for range 3 {
		c.machines = append(c.machines, c.boot(t))
	}
	return c
}

func (c *losable) boot(t *testing.T) testenv.Machine {
	t.Helper()
	c.booted++
	m, err := testenv.Ensure(t.Context(), testenv.Spec{
		Stack: c.stack, Name: fmt.Sprint("m", c.booted), Subnet: c.network + ".0/24", Address: fmt.Sprintf("%s.%d", c.network, 10+c.booted),
		KeysDir: filepath.Join(c.dir, "keys"), Disposable: true,
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (c *losable) at(port int) (all []string) {
	for _, m := range c.machines {
		all = append(all, fmt.Sprintf("%s:%d", m.Address, port))
	}
	return all
}

// restartTimeout bounds the time until a command has restarted one more broker.
const restartTimeout = 3 * time.Minute

// loseSecondToRestart runs a rolling restart, and kills both it and the second machine that it restarts. One survivor then
// has the new stores and the other has the old ones. A new machine replaces the lost one in c.machines.
func (c *losable) loseSecondToRestart(t *testing.T, cmd *exec.Cmd) (lost, replacement testenv.Machine) {
	t.Helper()
	before := c.mainPIDs(t, kafkaUnit)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, time.Second
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var restarted []int
	for deadline := time.Now().Add(2 * restartTimeout); len(restarted) < 2 && time.Now().Before(deadline); time.Sleep(time.Second) {
		for i, pid := range c.mainPIDs(t, kafkaUnit) {
			if pid != "0" && pid != before[i] && !slices.Contains(restarted, i) {
				restarted = append(restarted, i)
			}
		}
	}
	err := c.killAll()
	_ = cmd.Wait() // it was killed
	t.Logf("killed %s:\n%s", cmd, output.String())
	if err := errors.Join(err, c.killAll()); err != nil || len(restarted) != 2 {
		t.Fatalf("%d brokers restarted instead of 2, or the kill failed: %v", len(restarted), err)
	}
	lost = c.machines[restarted[1]]
	if err := lost.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.machines[restarted[1]] = c.boot(t)
	return lost, c.machines[restarted[1]]
}

// wantBothCAs returns the bundle for clients, after checking that it has the old CA and one more.
func (c *losable) wantBothCAs(t *testing.T, oldCA string) string {
	t.Helper()
	bundle := c.mustOps(t, 0, "certificate", "--stack", c.stack).stdout
	if cas := certificate.Bundle(bundle).CAs(); len(cas) != 2 || cas[1] != oldCA {
		t.Fatalf("got the bundle\n%s\nwant the new CA and the old one", bundle)
	}
	return bundle
}

const losableConfig = `config:
  weir:cluster:
    machines:
%s    ssh: {privateKeyFile: keys/id_ed25519, knownHosts: keys/known_hosts}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, heap: 320m, jvmOptions: %q, config: {broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}}
    topics: [{name: orders, partitions: 3}]
    users:
      shop: {acls: [{allow: [All], topics: ["*"]}]}
`

// A machine is lost and replaced in step 1, and another one in step 2.
func TestSoakCARotation_LostMachinesAreReplaced(t *testing.T) {
	c := newLosable(t, newTestProject(t), "carotation", "172.30.16")
	ops := func(t *testing.T, args ...string) string {
		t.Helper()
		res := c.mustOps(t, 0, append(args, "--stack", c.stack)...)
		t.Logf("ops %s:\n%s", strings.Join(args, " "), res.all())
		return res.stdout
	}
	replaces := map[string]string{}
	up := func(t *testing.T) {
		t.Helper()
		var machines string
		for _, m := range c.machines {
			machines += fmt.Sprintf("      - {name: %s, address: %s%s}\n", m.Name, m.Address, replaces[m.Name])
		}
		if err := c.write(c.stack, fmt.Sprintf(losableConfig, machines, quickJVM)); err != nil {
			t.Fatal(err)
		}
		ops(t, "up", "--yes", "--no-verify")
	}
	lose := func(t *testing.T, flag string) {
		t.Helper()
		lost, replacement := c.loseSecondToRestart(t, c.command(t.Context(), "certificate", flag, "--yes", "--stack", c.stack))
		replaces[replacement.Name] = ", replaces: " + lost.Name
	}
	var client rotatingClient
	renew := func(t *testing.T, bundle string) certificate.Pair {
		t.Helper()
		issued, err := c.ca(t).IssueUser("shop", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		client.use(t, bundle, issued)
		return issued
	}
	up(t)
	oldCA := ops(t, "certificate")
	oldCertificate, config := renew(t, oldCA), loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, client.config()
	load := startLoadOn(t, "orders", c.at(9094), config)

	var bundle string
	step(t, "step 1", func(t *testing.T) {
		lose(t, "--rotate-ca")
		bundle = c.wantBothCAs(t, oldCA)
		up(t)
		for _, address := range c.at(9094) {
			if err := fetchMetadata(address, client.config()); err != nil {
				t.Errorf("a client with only the old CA at %s: %v", address, err)
			}
		}
		if ops(t, "certificate") != bundle {
			t.Error("got another CA bundle after resuming step 1, want the same one")
		}
		wantAll(t, ops(t, "status"), "step 1 of 3", "is complete")
	})
	step(t, "step 2", func(t *testing.T) {
		client.use(t, bundle, oldCertificate)
		lose(t, "--reissue")
		up(t)
	})
	step(t, "step 3 and a rolling restart", func(t *testing.T) {
		renew(t, bundle)
		ops(t, "certificate", "--drop-old-ca", "--yes")
		wantNone(t, ops(t, "certificate"), oldCA)
		ops(t, "roll", "--yes")
		load.brokers = c.at(9094)
		load.finish(t)
		ops(t, "verify", "--exit-when-healthy")
	})
}

// losableProgram declares a Cluster resource from environment variables, so that it is built only once.
const losableProgram = `package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"weir/infra/weir"
)

func optional(name string) pulumi.StringPtrInput {
	if os.Getenv(name) == "" {
		return nil
	}
	return pulumi.String(os.Getenv(name))
}

func main() {
	pulumi.Run(func(ctx *pulumi.Context) error {
		var machines weir.ClusterMachineArray
		for i, address := range strings.Split(os.Getenv("ADDRESSES"), ",") {
			machines = append(machines, weir.ClusterMachineArgs{Name: pulumi.String(fmt.Sprint("kafka-", i+1)), Address: pulumi.String(address)})
		}
		var aliases []pulumi.Alias
		if name := os.Getenv("ALIAS"); name != "" {
			aliases = append(aliases, pulumi.Alias{Name: pulumi.String(name)})
		}
		orders := pulumi.ToStringArray([]string{"orders"})
		cluster, err := weir.NewCluster(ctx, os.Getenv("RESOURCE"), &weir.ClusterArgs{
			Name: optional("CLUSTER"), Machines: machines,
			Ssh: weir.ClusterSSHArgs{PrivateKeyFile: pulumi.String("keys/id_ed25519"), KnownHosts: pulumi.String("keys/known_hosts")},
			Kafka: weir.ClusterKafkaArgs{Version: pulumi.String("4.4.0"), Mode: pulumi.String("kraft"), Heap: pulumi.String("320m"),
				JvmOptions: pulumi.String(%q), Config: pulumi.ToStringMap(%#v),
				Tls: weir.ClusterTLSArgs{Authority: optional("AUTHORITY")}, Security: weir.ClusterSecurityArgs{}},
			Topics: weir.ClusterTopicArray{weir.ClusterTopicArgs{Name: pulumi.String("orders"), Partitions: pulumi.Int(3)}},
			Users:  weir.ClusterUserMap{"shop": weir.ClusterUserArgs{Write: orders, Read: orders}},
		}, pulumi.Aliases(aliases))
		if err == nil {
			ctx.Export("bootstrapServers", cluster.BootstrapServers)
			ctx.Export("caCertificate", cluster.CaCertificate)
			ctx.Export("users", cluster.Users)
		}
		return err
	})
}
`

// A Cluster resource moves from a company CA to a generated one. Step 1 is killed, which the Pulumi CLI does not record, and
// a machine is lost. The resource is then renamed with and without an alias.
func TestSoakCARotation_KilledPulumiCLIThenRename(t *testing.T) {
	const stack = "carotation-cli"
	company, err := certificate.NewCA("the company", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	project, _, _ := strings.Cut(rewritten(t, componentExample(t, "yaml"), "runtime: yaml", "runtime: go"), "resources:")
	s := inProject(t, stack, map[string]string{
		"main.go": fmt.Sprintf(losableProgram, quickJVM, componentConfig), "Pulumi.yaml": project, "company.pem": company.Key + company.Certificate,
	})
	c := newLosable(t, s, stack, "172.30.17")
	variables := map[string]string{"RESOURCE": "events", "AUTHORITY": "company.pem"}
	pulumi := func(args string) string {
		var addresses []string
		for _, m := range c.machines {
			addresses = append(addresses, m.Address)
		}
		line := "ADDRESSES=" + strings.Join(addresses, ",")
		for _, name := range slices.Sorted(maps.Keys(variables)) {
			line += " " + name + "=" + variables[name]
		}
		return line + " pulumi " + args
	}
	const up = "up --yes --skip-preview"
	s.initModule(t)
	s.shell(t, 0, "pulumi stack init "+stack)
	s.shell(t, 0, pulumi(up))
	load := s.loadFromOutputs(t)

	step(t, "step 1", func(t *testing.T) {
		delete(variables, "AUTHORITY")
		c.loseSecondToRestart(t, s.shellCommand(t.Context(), t, pulumi(up)))
		bundle := c.wantBothCAs(t, company.Certificate)
		s.shell(t, 0, "pulumi cancel --yes")
		t.Log(s.shell(t, 0, pulumi(up)).stdout)
		if c.wantBothCAs(t, company.Certificate) != bundle {
			t.Error("got another CA after repeating the step, want the same one")
		}
		wantAll(t, s.mustOps(t, 0, "status", "--stack", stack).stdout, "step 1 of 3", "is complete", "WEIR_CA_ROTATION=reissued")
	})
	running := c.mainPIDs(t, kafkaUnit)
	step(t, "rename with an alias", func(t *testing.T) {
		variables["RESOURCE"], variables["ALIAS"] = "orders", "events"
		wantAll(t, s.shell(t, pulumiFailed, pulumi("preview")).all(), "set the cluster's name to events-"+stack)
		variables["CLUSTER"] = "events-" + stack
		s.shell(t, 0, pulumi(up+" --expect-no-changes"))
	})
	step(t, "rename without an alias", func(t *testing.T) {
		variables["RESOURCE"], variables["ALIAS"] = "sales", ""
		output := s.shell(t, 0, pulumi(up)).stdout
		t.Log(output)
		wantAll(t, output, "resource sales/kafka now manages it")
	})
	if now := c.mainPIDs(t, kafkaUnit); !slices.Equal(now, running) {
		t.Errorf("after the rename: got PIDs %v, want %v", now, running)
	}
	load.brokers = c.at(9096)
	load.finish(t)
	s.mustOps(t, 0, "verify", "--exit-when-healthy", "--stack", stack)
}
