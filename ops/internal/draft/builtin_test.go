package draft

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/subnet"
)

// Patterns for settings that earlier versions did not generate.
var (
	buffers    = regexp.MustCompile(` +config: \{log\.cleaner[^}]*\}\n|, log\.cleaner[^}]*`)
	partitions = regexp.MustCompile(`, offsets\.topic[^}]*`)
)

// shorter holds the session settings that earlier versions generated.
const shorter = "broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000, "

// ops down removes an unedited built-in stack file, regardless of the version that generated it.
func TestIsGenerated_RecognizesFilesOfEarlierVersions(t *testing.T) {
	for _, name := range []string{app.LocalStack, articleStack, kraftStack} {
		released, err := os.ReadFile("testdata/released/Pulumi." + name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		d, _ := Builtin(name)
		d.Subnet = subnet.Choices(d.subnet())[2]
		moved, err := d.YAML(name)
		if err != nil {
			t.Fatal(err)
		}
		current, err := d.withSafeguards(name).YAML(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			what, text string
			want       bool
		}{
			{"first release", string(released), true},
			{"current", string(current), true},
			{"without hideInventory", strings.Replace(string(current), "    hideInventory: true\n", "", 1), true},
			{"different subnet", string(moved), true},
			{"without the log cleaner buffer size", buffers.ReplaceAllString(string(moved), ""), true},
			{"without the internal topic partition counts", partitions.ReplaceAllString(string(moved), ""), true},
			{"without the fetch backoff", strings.Replace(string(moved), ", replica.fetch.backoff.ms: 50", "", 1), true},
			{"without the fetch wait", strings.Replace(string(moved), ", replica.fetch.wait.max.ms: 100", "", 1), true},
			{"with the former KRaft session timeouts", strings.Replace(string(moved), "config: {log", "config: {"+shorter+"log", 1), name != app.LocalStack}, // the replacement is a no-op for the article stack
			{"with one monitoring machine", strings.Replace(string(moved), "{machines: [weir-1, weir-2], bind: address, watchdog: true}", "{}", 1), true},
			{"without monitoring.bind", strings.Replace(string(moved), "bind: address, ", "", 1), true},
			{"edited", strings.Replace(string(released), "partitions: 3", "partitions: 4", 1), false},
		} {
			p := drive.Project{Root: t.TempDir()}
			if err := os.WriteFile(p.StackFile(name), []byte(c.text), 0o644); err != nil {
				t.Fatal(err)
			}
			if got := IsGenerated(p, name); got != c.want {
				t.Errorf("%s, %s: known again %t, want %t", name, c.what, got, c.want)
			}
		}
	}
}
