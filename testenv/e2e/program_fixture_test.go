package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

// programNetwork holds the first three octets of the subnet of a [programStack].
const programNetwork = "172.30.205"

// section is a part of a Cluster resource's inputs.
type section = map[string]any

// programFile is the input of testdata/program, which declares containers, a Cluster resource, and a resource named
// appSecret that is replaced whenever the password of the user shop changes.
type programFile struct {
	Network  string
	Machines int
	// Resource names the Cluster resource, and Suffix ends the names of the Machine resources.
	Resource, Suffix string
	// Cluster holds the inputs, apart from the machines.
	Cluster section
	// Topic, if set, names the resource of a topic outside the Cluster resource. With OwnProvider, that topic has a separate
	// provider process, and another route to the broker.
	Topic       string
	OwnProvider bool
	// ClientTopic, if set, names a topic that is managed with the credentials of shop.
	ClientTopic string
	// DeleteBeforeReplace sets that option on everything but the containers. Hold stops the update before its deletions.
	DeleteBeforeReplace, Hold bool
	// OmitInstanceIDs declares the machines without that input.
	OmitInstanceIDs bool
}

// programStack is a stack that only the Pulumi CLI updates. kafka and config are parts of Cluster.
type programStack struct {
	project
	programFile
	kafka  section
	config map[string]string
}

var programBinary = sync.OnceValues(func() (string, error) {
	binary := filepath.Join(shared.dir, "program")
	if out, err := exec.Command("go", "build", "-ldflags", "-s -w", "-o", binary, "./testdata/program").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return binary, nil
})

// installedProvider is the package's directory for the provider. [project.save] replaces it with the checkout's.
const installedProvider = "/usr/lib/weir"

// programProject returns the Pulumi.yaml for a compiled program and a provider's directory.
func programProject(binary, provider string) string {
	return fmt.Sprintf("name: shop\nruntime: {name: go, options: {binary: %q}}\noptions: {refresh: always}\nplugins: {providers: [{name: weir, path: %q}]}\n", binary, provider)
}

// newProgramStack declares a secured cluster named events, without creating it.
func newProgramStack(t *testing.T, machines int, topics ...section) *programStack {
	t.Helper()
	binary, err := programBinary()
	if err != nil {
		t.Fatal(err)
	}
	file := programProject(binary, installedProvider)
	s := &programStack{project: inProject(t, stackName+"-program", map[string]string{"Pulumi.yaml": file}), config: maps.Clone(componentConfig)}
	s.kafka = section{"version": "4.4.0", "mode": "kraft", "heap": "320m", "jvmOptions": componentJVM, "config": s.config, "tls": section{}, "security": section{}}
	s.programFile = programFile{Network: programNetwork, Machines: machines, Resource: "events", Cluster: section{
		"name": "events", "kafka": s.kafka, "topics": topics, "users": section{"shop": section{"read": []string{"*"}, "write": []string{"*"}}},
	}}
	s.Cluster["verify"] = false // the scenarios break the cluster on purpose, and count the changed resources
	s.run(t, 0, "pulumi stack init "+s.stack)
	return s
}

// useZooKeeper declares an unauthenticated cluster in ZooKeeper mode instead.
func (s *programStack) useZooKeeper() {
	s.kafka["tls"], s.kafka["security"], s.Cluster["users"] = nil, nil, nil
	s.kafka["version"], s.kafka["mode"], s.kafka["jvmOptions"] = "3.9.2", "zookeeper", quickJVM
	s.kafka["allowAnonymous"] = true
	s.Cluster["zookeeper"] = section{"heap": "256m", "jvmOptions": quickJVM}
}

func (s *programStack) saveProgram(t *testing.T) {
	t.Helper()
	text, err := json.Marshal(s.programFile)
	if err != nil {
		t.Fatal(err)
	}
	s.save(t, "program.json", string(text))
}

// run saves the program, runs a command line, and returns its output, which must not suggest a command that ops refuses.
func (s *programStack) run(t *testing.T, code int, line string) string {
	t.Helper()
	s.saveProgram(t)
	output := s.shell(t, code, line).all()
	wantNone(t, output, "ops up", "ops preview")
	return output
}

const pulumiUp = "pulumi up --yes --skip-preview"

// suggested returns the first command in output that starts with start.
func suggested(t *testing.T, output, start string) string {
	t.Helper()
	command := regexp.MustCompile(regexp.QuoteMeta(start) + "[^`\n]*").FindString(output)
	if command == "" {
		t.Fatalf("got this output, want a command that starts with %q:\n%s", start, output)
	}
	return command
}

// killBeforeDeletions kills an update once it has created everything, and removes its lock.
func (s *programStack) killBeforeDeletions(t *testing.T, line string) {
	t.Helper()
	s.Hold = true
	s.saveProgram(t)
	s.Hold = false
	ctx, cancel := context.WithTimeout(t.Context(), opsTimeout)
	defer cancel()
	var output bytes.Buffer
	cmd := s.shellCommand(ctx, t, line)
	cmd.Stdout, cmd.Stderr = &output, &output
	ended := make(chan error, 1)
	go func() { ended <- cmd.Run() }()
	eventuallyWithin(t, opsTimeout, "the update has created everything", func() bool {
		if len(ended) > 0 {
			t.Fatalf("got an early exit (%v), want the update to wait before its deletions:\n%s", <-ended, &output)
		}
		return os.Remove(filepath.Join(s.dir, "held")) == nil
	})
	if err := s.killAll(); err != nil {
		t.Fatal(err)
	}
	<-ended
	s.run(t, 0, "pulumi cancel --yes")
}

// outputLogin returns the brokers and the credentials of the user shop from the stack's outputs.
func (s project) outputLogin(t *testing.T) ([]string, adminapi.Login) {
	t.Helper()
	var outputs struct {
		BootstrapServers, CACertificate string
		Users                           map[string]struct{ Mechanism, Password string }
	}
	if err := json.Unmarshal([]byte(s.shell(t, 0, "pulumi stack output --json --show-secrets").stdout), &outputs); err != nil {
		t.Fatal(err)
	}
	shop := outputs.Users["shop"]
	return strings.Split(outputs.BootstrapServers, ","), adminapi.Login{User: "shop", Password: shop.Password, Mechanism: shop.Mechanism, Authority: outputs.CACertificate}
}

// fill writes 300 records to each topic, with the credentials of shop if the cluster is secured.
func (s *programStack) fill(t *testing.T, topics ...string) (all []*ledger) {
	t.Helper()
	config := loadConfig()
	brokers, login := s.outputLogin(t)
	if login.Password != "" {
		if err := login.Apply(config); err != nil {
			t.Fatal(err)
		}
	}
	for _, topic := range topics {
		l := newLedger(topic, brokers, config)
		l.mustWrite(t)
		all = append(all, l)
	}
	return all
}

// handOverEverything renames and replaces every resource in each way, and calls check after each.
func (s *programStack) handOverEverything(t *testing.T, check func(*testing.T)) {
	const replace = pulumiUp + ` --replace '**$weir:index:**' --replace '**::weir:index:Topic::**' --replace '**::weir:index:Machine::**'`
	rename := func() {
		s.Resource, s.Suffix = s.Resource+"x", s.Suffix+"x"
		if s.Topic != "" {
			s.Topic += "x"
		}
	}
	step(t, "rename", func(t *testing.T) {
		rename()
		wantAll(t, s.run(t, 0, pulumiUp), "now manages it")
		check(t)
	})
	step(t, "replace", func(t *testing.T) {
		wantAll(t, s.run(t, 0, replace), "/kafka replaced")
		check(t)
	})
	step(t, "deleteBeforeReplace", func(t *testing.T) {
		s.DeleteBeforeReplace = true
		wantAll(t, s.run(t, 0, replace), "/kafka replaced")
		s.DeleteBeforeReplace = false
		check(t)
	})
	step(t, "kill before the deletions", func(t *testing.T) {
		s.killBeforeDeletions(t, replace)
		wantAll(t, s.run(t, 0, pulumiUp+" --refresh=false"), "now manages it")
		check(t)
	})
}
