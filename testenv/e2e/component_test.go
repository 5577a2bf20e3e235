package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"weir/testenv"
)

const (
	// maxExampleLines is the length that a complete program should not exceed.
	maxExampleLines = 40
	// componentJVM makes the examples' brokers start faster.
	componentJVM = quickJVM + " -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
)

// componentConfig shortens the wait for a dead broker, and the creation of internal topics by ops verify.
var componentConfig = map[string]string{
	"broker.heartbeat.interval.ms": "500", "broker.session.timeout.ms": "5000", "log.cleaner.dedupe.buffer.size": "4194304",
	"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
}

// componentExample returns the example program in "yaml" or "go", after checking its length.
func componentExample(t *testing.T, language string) string {
	t.Helper()
	var text string
	if language == "yaml" {
		text = fromManual(t, "## YAML")[0]
	} else {
		source, err := os.ReadFile("../../docs/examples/secured/main.go")
		if err != nil {
			t.Fatal(err)
		}
		_, text, _ = strings.Cut(string(source), "\n") // without the comment
	}
	if n := strings.Count(text, "\n"); n > maxExampleLines {
		t.Errorf("the %s example: got %d lines, want at most %d", language, n, maxExampleLines)
	}
	return text
}

// rewritten replaces pairs of old and new strings in a program. It fails if an old string is missing.
func rewritten(t *testing.T, program string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(program, pairs[i]) {
			t.Fatalf("got this text, want it to contain %q:\n%s", pairs[i], program)
		}
		program = strings.ReplaceAll(program, pairs[i], pairs[i+1])
	}
	return program
}

// initModule makes the project a Go module that uses the checkout.
func (s project) initModule(t *testing.T) {
	t.Helper()
	// With weir's replacement for Bubble Tea, the Pulumi SDK comes from the build cache.
	s.shell(t, 0, fmt.Sprintf("go mod init shop && go mod edit -require weir@v0.0.0 -replace weir=%s -replace github.com/charmbracelet/bubbletea=%[1]s/infra/bubbletea && go mod tidy", repositoryOf(t)))
}

// loadFromOutputs starts producing to the topic orders with nothing but the stack's outputs.
func (s project) loadFromOutputs(t *testing.T) *load {
	t.Helper()
	config := loadConfig()
	brokers, shop := s.outputLogin(t)
	if err := shop.Apply(config); err != nil {
		t.Fatal(err)
	}
	wantNone(t, s.shell(t, 0, "pulumi stack export").stdout, shop.Password, "PRIVATE KEY")
	return startLoadOn(t, "orders", brokers, config)
}

// wantDestroyed destroys a stack with one cluster, and checks that nothing is left.
func (s project) wantDestroyed(t *testing.T) {
	t.Helper()
	wantMachinesDeletedLast(t, s.shell(t, 0, "pulumi destroy --yes --skip-preview").stdout)
	if left := removeContainers(t, s.stack); len(left) > 0 {
		t.Errorf("after pulumi destroy: got %v, want no containers or networks", left)
	}
}

// wantMachinesDeletedLast checks that an update deleted no machine before the last of weir's other resources.
func wantMachinesDeletedLast(t *testing.T, output string) {
	t.Helper()
	machineDeleted, hosts := false, 0
	for line := range strings.Lines(output) {
		switch {
		case !strings.Contains(line, " weir:index:") || !strings.Contains(line, " delet"):
		case strings.Contains(line, "weir:index:Machine"):
			machineDeleted = true
		case machineDeleted:
			t.Errorf("got the deletion of a machine before %q, want machines deleted last", line)
		case strings.Contains(line, "weir:index:Host"):
			hosts++
		}
	}
	if !machineDeleted || hosts == 0 {
		t.Errorf("got this output, want the deletion of hosts and machines:\n%s", output)
	}
}

// The manual's Go program creates three machines and a secured cluster. One machine is then deleted and created again
// at the same address, as many providers replace a VM.
func testComponent_GoExampleSurvivesReplacedMachine(t *testing.T) {
	stack := stackName + "-go"
	program := rewritten(t, componentExample(t, "go"), `Stack: pulumi.String("shop")`, fmt.Sprintf("Stack: pulumi.String(%q)", stack),
		`Heap: pulumi.String("320m"),`, fmt.Sprintf(`Heap: pulumi.String("320m"), JvmOptions: pulumi.String(%q), Config: pulumi.ToStringMap(%#v),`, componentJVM, componentConfig),
		// The password is unknown during the first preview.
		"Ssh: ssh,", `Ssh: ssh, Secrets: pulumi.StringMap{"password.shop": pulumi.Sprintf("secret-%s", machines[0].ToClusterMachineOutput().InstanceId().Elem())},`,
		// An environment variable lifts the protection, which saves building the program again.
		`"fmt"`, `"fmt"; "os"`, "pulumi.Protect(true)", `pulumi.Protect(os.Getenv("REPLACE") == ""), pulumi.DeleteBeforeReplace(true)`)
	project, _, _ := strings.Cut(rewritten(t, componentExample(t, "yaml"), "runtime: yaml", "runtime: go"), "resources:")
	s := inProject(t, stack, map[string]string{"main.go": program, "Pulumi.yaml": project})
	replace := func(machines ...string) (flags string) {
		for _, name := range machines {
			flags += fmt.Sprintf(" --replace urn:pulumi:%s::shop::weir:index:Machine::%s", stack, name)
		}
		return flags
	}
	step(t, "first preview and up", func(t *testing.T) {
		s.initModule(t)
		s.shell(t, 0, "pulumi stack init "+stack)
		preview := s.shell(t, 0, "pulumi preview --diff").stdout
		wantAll(t, preview, "events/kafka-3", "events/kafka]", "events/orders", "events/shop", "15 to create")
		wantNone(t, preview, "weir.invalid")
		s.shell(t, 0, "pulumi up --yes --skip-preview")
	})
	l := s.loadFromOutputs(t)
	step(t, "replacing all machines is refused", func(t *testing.T) {
		s.shell(t, 0, "pulumi state unprotect --all --yes")
		refused := s.shell(t, pulumiFailed, "REPLACE=1 pulumi preview"+replace("kafka-1", "kafka-2", "kafka-3"))
		wantAll(t, refused.all(), "cannot replace machines kafka-1, kafka-2, kafka-3 together")
	})
	step(t, "one machine is replaced under load", func(t *testing.T) {
		third := testenv.Machine{Stack: stack, Name: "kafka-3"}
		on(t, third, "touch /root/old")
		s.shell(t, 0, "REPLACE=1 pulumi up --yes"+replace("kafka-3"))
		wantAll(t, on(t, third, "test ! -e /root/old && cat /etc/weir/kafka/server.properties"), "\nnode.id=2\n")
		l.finish(t)
	})
	step(t, "ops works", func(t *testing.T) {
		verified := s.mustOps(t, 0, "verify", "--exit-when-healthy").stdout
		wantAll(t, verified, "cluster events-"+stack+" is healthy")
		s.mustOps(t, 0, "user", "credentials", "shop")
		wantAll(t, s.mustOps(t, 2, "up").stderr, "cluster events is declared by a Pulumi program")
		wantAll(t, s.mustOps(t, 1, "down", "--yes").stderr, "no changes were made")
	})
	step(t, "destroy", s.wantDestroyed)
}

// pulumiFailed is the pulumi CLI's exit code when a resource or the program reports an error.
const pulumiFailed = 1
