package connect

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"weir/provision/kafka/kafkatest"
	"weir/testenv/child"
	"weir/testenv/golden"
)

// Kafka 3.9 and 4 use different packages for their REST API.
func TestEndpoint_ReportsMBeans(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the endpoint against two Kafka releases")
	}
	java := child.Program(t, "java")
	for _, version := range []string{"3.9.2", "4.4.0"} {
		home, dir := kafkatest.Software(t, version), t.TempDir()
		run := func(args ...string) string {
			out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
			if err != nil {
				t.Fatalf("Kafka %s: %v: %v\n%s", version, args, err, out)
			}
			return string(out)
		}
		source, _ := Spec{KafkaVersion: version}.endpointFiles()
		file, classes := filepath.Join(dir, "MetricsEndpoint.java"), filepath.Join(dir, "classes")
		if err := os.WriteFile(file, []byte(source.Content), 0o644); err != nil {
			t.Fatal(err)
		}
		run("sh", "compile.sh", home, file, classes)
		classPath := home + "/libs/*:" + classes
		run(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, "com.sun.tools.javac.Main", "-proc:none", "-d", classes, "testdata/EndpointCheck.java")
		golden.Compare(t, "samples", run(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, "weir.EndpointCheck"))
	}
}
