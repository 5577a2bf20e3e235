package spark

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"weir/jobs/popularity"
	"weir/jobs/popularity/store/postgres/postgrestest"
	"weir/testenv/child"
)

// job describes the built Spark job and its launch settings.
type job struct {
	home, jar string // Spark home directory and the job's JAR
	brokers   string
	store     string
	dir       string
}

// build builds the job from the project root, as make does, and returns the Spark home directory.
func build(t *testing.T, jar string) (home string) {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	relative, err := filepath.Rel(root, jar)
	if err != nil {
		t.Fatal(err)
	}
	return run(t, "sh", "-c", `cd "$0" && jobs/spark/build.sh "$1"`, root, relative)
}

// start launches the job the way its service does, but with a single thread.
func (j job) start(t *testing.T, run string, args ...string) process {
	t.Helper()
	logging := filepath.Join(j.dir, "log4j2.properties")
	write(t, logging, `rootLogger.level = warn
rootLogger.appenderRef.stderr.ref = stderr
appender.stderr.type = Console
appender.stderr.name = stderr
appender.stderr.target = SYSTEM_ERR
`)
	settings := filepath.Join(j.dir, "spark.properties")
	write(t, settings, fmt.Sprintf(`spark.master local[1]
spark.ui.enabled false
spark.driver.host 127.0.0.1
spark.driver.port %d
spark.blockManager.port %d
`, child.Port(t), child.Port(t)))
	args = append([]string{"-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.configurationFile=" + logging,
		"-Djava.io.tmpdir=" + j.dir, "-cp", j.home + "/jars/*", "org.apache.spark.deploy.SparkSubmit", "--properties-file", settings,
		"--class", "weir.popularity.WebPagePopularityValueCalculator", j.jar,
		"--bootstrap-server", j.brokers, "--topic", topic, "--snapshot-topic", "spark.popularity", "--dead-letter-topic=spark.dead-letter",
		"--state-dir", j.dir + "/state", "--store", j.store, "--interval", "500ms", "--results-interval", "1s", "--max-offsets-per-trigger", "5000"}, args...)
	c := exec.Command("java", args...)
	write(t, filepath.Join(j.dir, "secret"), postgrestest.Password)
	c.Env = append(os.Environ(), "SPARK_HOME="+j.home, "SPARK_LOCAL_IP=127.0.0.1", "CREDENTIALS_DIRECTORY="+j.dir)
	stderrPath := filepath.Join(j.dir, run+".stderr")
	c.Stdout, c.Stderr = file(t, filepath.Join(j.dir, run+".stdout")), file(t, stderrPath)
	t.Cleanup(func() {
		if text, _ := os.ReadFile(stderrPath); t.Failed() {
			t.Logf("the job's %s run said: %s", run, text)
		}
	})
	return start(t, c)
}

// checkUsageErrors verifies that the job rejects invalid arguments.
func (j job) checkUsageErrors(t *testing.T) {
	t.Helper()
	for _, c := range []struct{ name, args, want string }{
		{"a server without a port", "--bootstrap-server here", "expected a comma-separated list of host:port"},
		{"two weights", "--weights 1,2", "invalid --weights 1,2: expected three comma-separated decimals"},
		{"an interval without a unit", "--interval 2", "invalid --interval 2: must be a duration of at least 10ms"},
		{"a top of zero", "--top=0", "invalid --top 0: must be an integer between 1 and"},
		{"the same input and output topic", "--topic a --snapshot-topic a", "must all be different"},
		{"a flag that only the Go calculator supports", "--keep-hours 1h", `unexpected argument "--keep-hours"`},
		{"no value", "--topic", "--topic requires a value"},
	} {
		command := exec.CommandContext(t.Context(), "java", append([]string{"-Xshare:auto", "-XX:TieredStopAtLevel=1", "-cp", j.jar + ":" + j.home + "/jars/*",
			"weir.popularity.WebPagePopularityValueCalculator"}, strings.Fields(c.args)...)...)
		out, _ := command.CombinedOutput() // the exit code is checked below
		if code := command.ProcessState.ExitCode(); code != 2 || !strings.Contains(string(out), c.want) {
			t.Errorf("%s: exit code %d and %q; want 2 and %q", c.name, code, out, c.want)
		}
	}
}

// calculate runs the Go calculator until ctx is done.
func calculate(ctx context.Context, t *testing.T, brokers string, stdout, stderr io.Writer, args ...string) (code int) {
	return popularity.Main(ctx, append([]string{
		"--bootstrap-server", brokers, "--topic", topic, "--snapshot-topic", "go.popularity", "--dead-letter-topic", "go.dead-letter",
		"--interval", "500ms", "--metrics-address", "127.0.0.1:" + strconv.Itoa(child.Port(t)),
	}, args...), stdout, stderr)
}

// startCalculator runs the Go calculator until the test ends and returns its HTTP address.
func startCalculator(t *testing.T, j job) (page string) {
	t.Helper()
	page = "127.0.0.1:" + strconv.Itoa(child.Port(t))
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan int)
	out := file(t, filepath.Join(j.dir, "go.stdout"))
	go func() {
		done <- calculate(ctx, t, j.brokers, out, io.Discard, "--state-dir", filepath.Join(j.dir, "go-state"),
			"--metrics-address", page, "--spark-topic", "spark.popularity")
	}()
	t.Cleanup(func() { stop(); <-done })
	return page
}

// printed returns the last complete ranking in an output file, without its timestamp.
func printed(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(text), "\n\n")
	if len(blocks) < 2 {
		return ""
	}
	return regexp.MustCompile(`Time: \d+ ms`).ReplaceAllString(blocks[len(blocks)-2], "")
}
