package spark

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// run runs bin/spark with a fake java that prints its arguments, and that mimics Spark's launcher and
// -XX:+PrintFlagsFinal.
func run(t *testing.T, env []string, args ...string) string {
	t.Helper()
	root := t.TempDir()
	for place, text := range map[string]string{"bin/spark": program, "java/bin/java": `#!/bin/sh
case "$*" in
*launcher.Main*) shift 6; printf '\0\n%s\0' "$0"; printf 'driver\0'; for a; do printf '%s\0' "$a"; done ;;
*PrintFlagsFinal*) echo '   size_t MaxHeapSize   = 2147483648   {product} {ergonomic}' ;;
*) echo "memory $SPARK_WORKER_MEMORY"; printf '<%s>\n' "$@" ;;
esac
`} {
		file := filepath.Join(root, place)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	c := exec.Command(filepath.Join(root, "bin/spark"), args...)
	c.Env = append(append(os.Environ(), "JAVA_HOME="+root+"/java", "SPARK_OPTS=-Xmx1m -Xss1m"), env...)
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.ReplaceAll(string(out), root, "")
}

func TestScript_WorkerDefaultsToHalfOfMemory(t *testing.T) {
	out := run(t, nil, "worker", "--host", "m1")
	for _, want := range []string{"memory 2048m\n", "<-Xmx1m>\n<-Xss1m>\n", "<org.apache.spark.deploy.worker.Worker>\n<--host>\n<m1>\n"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing in\n%s", want, out)
		}
	}
}

func TestScript_PassesDriverArgumentsVerbatim(t *testing.T) {
	args := []string{"two words", "", `$HOME "x" \`, "two\nlines", "*"}
	want := "<driver>\n<org.apache.spark.deploy.SparkSubmit>\n"
	for _, a := range args {
		want += "<" + a + ">\n"
	}
	if out := run(t, nil, append([]string{"submit"}, args...)...); !strings.HasSuffix(out, want) {
		t.Errorf("got\n%s\nwant\n%s", out, want)
	}
}
