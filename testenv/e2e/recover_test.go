package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"weir/testenv"
)

// runningUnits is a command that prints weir's services with their invocation IDs and PIDs.
const runningUnits = "systemctl show --property=Id,InvocationID,MainPID 'weir-*.service'"

// The workstation with the stack file, state and keys has been lost. Only the machines and a personal SSH key
// remain.
func testRecover_RebuildsStackFileWithoutRestart(t *testing.T) {
	cluster(t)
	machines := []string{"weir-3", "weir-1", "weir-2"} // deliberately out of order
	running := func() string {
		var b strings.Builder
		for _, name := range machines {
			b.WriteString(inside(t, name, "sh", "-c", runningUnits))
		}
		return b.String()
	}
	before := running()

	p := newProject(t, "anew")
	var all []testenv.Machine
	for _, name := range machines {
		all = append(all, machine(name))
	}
	flags := authorizeNewKey(t, all)
	r := p.mustOps(t, 0, slices.Concat([]string{"stack", "recover", "anew"}, flags)...)
	wantCleanOutput(t, r, nil)
	text := p.file(t)
	wantAll(t, text, "name: "+stackName+"\n", "zookeeper:\n      heap: 256m\n      jvmOptions: -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa\n",
		"    kafka:\n      allowAnonymous: true\n      heap: 512m\n",
		"- {name: user-behavior-topic, partitions: 3}\n", "- {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}\n",
		"- {name: popularity, kind: popularity, machine: weir-2, topic: user-behavior-topic, http: {access: public}}\n")
	wantNone(t, text, "members", "brokers", "__consumer_offsets", "weir-verify", ".popularity", "os:")
	if first, last := strings.Index(text, "name: weir-1,"), strings.Index(text, "name: weir-3,"); first < 0 || first > last {
		t.Errorf("got this stack file, want weir-1 before weir-3:\n%s", text)
	}
	refused := p.mustOps(t, 2, slices.Concat([]string{"stack", "recover", "anew"}, flags)...)
	wantAll(t, refused.stderr, "will not be overwritten")

	r = p.mustOps(t, 0, "preview")
	if step := regexp.MustCompile(`(?m)^ +(create|change|remove|start|stop|restart|enable) .*`).FindString(r.stdout); step != "" {
		t.Errorf("got the step %q, want an empty preview:\n%s", step, r.stdout)
	}
	const copies = "keep Pulumi.anew.yaml under version control and store a backup of .weir/passphrase"
	wantAll(t, p.mustOps(t, 0, "up", "--yes").all(), copies)
	r = p.mustOps(t, 0, "up", "--no-verify")
	wantAll(t, r.stdout, ": no changes")
	wantNone(t, r.all(), copies)
	if after := running(); after != before {
		t.Errorf("got restarted services, want none:\n%s", difference(before, after))
	}
}
