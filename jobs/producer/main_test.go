package producer

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/internal/program"
)

func TestCommandLine_InvalidUsageExitsWithCode2(t *testing.T) {
	for _, c := range []struct {
		name, args, want string
	}{
		{"an unknown flag", "--nope", "-nope"},
		{"a server without a port", "--bootstrap-server here", "host:port"},
		{"invalid acks", "--acks 2", "all, 1 or 0"},
		{"an unknown codec", "--compression-type rar", "gzip, snappy, lz4 or zstd"},
		{"an invalid throughput", "--throughput fast", `--throughput "fast": rate "fast" must be a number`},
		{"no pages", "--pages 0", "--pages 0: must be between 1 and"},
		{"too many pages for Zipf's law", "--pages 20000000 --zipf 1", "at most 10000000 with --zipf"},
		{"no clicks", "--max-clicks 0", "--max-clicks 0: must be between 1 and"},
		{"no messages", "--max-messages 0", "--max-messages 0: must be between 1 and"},
		{"a stay above the maximum", "--max-stay 2000000", "--max-stay 2000000: must be between 1 and"},
		{"a fraction above 1", "--bad 2", "must be between 0 and 1"},
		{"a negative interval", "--interval -1s", "must not be negative"},
		{"a delivery timeout below a second", "--delivery-timeout 1ms", "--delivery-timeout"},
		{"a run that is not idempotent", "--run-id a --acks 1", "--run-id requires --acks all"},
		{"an invalid run id", "--run-id a/b", "letters, digits"},
		{"a batch size above the broker limit", "--batch-size 2000000", "must be between 1024 and 1000000"},
		{"buffer memory below the batch size", "--buffer-memory 1000", "at least --batch-size"},
		{"no topic", "--topic=", "--topic"},
		{"an argument", "topic", "unexpected argument"},
		{"an unsupported setting", "--producer-props retries=3", "unsupported setting retries; supported settings: acks,"},
		{"an invalid setting value", "--producer-props linger.ms=soon", "linger.ms:"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out, stderr bytes.Buffer
			code := Main(t.Context(), strings.Fields(c.args), &out, &stderr)
			if code != 2 || !strings.Contains(stderr.String(), c.want) {
				t.Errorf("%s: exit %d, stderr %q; want 2 and %q", c.args, code, &stderr, c.want)
			}
		})
	}
}

// parse returns the settings for a command line.
func parse(t *testing.T, args string) Settings {
	t.Helper()
	var s Settings
	var stderr bytes.Buffer
	flags := program.NewFlags("weir-producer", &stderr)
	check := s.flags(flags)
	if code, done := flags.Read(joinProps(strings.Fields(args)), &stderr, check); done {
		t.Fatalf("%s: exit code %d\n%s", args, code, &stderr)
	}
	return s
}

func TestFlags_AcceptsPerfTestCommandLine(t *testing.T) {
	s := parse(t, "--topic t --num-records 5000 --throughput -1 --producer-props bootstrap.servers=a:1,b:2 acks=all linger.ms=7 "+
		"batch.size=16384 compression.type=lz4 enable.idempotence=true buffer.memory=1000000 delivery.timeout.ms=9000 --quiet")
	if s.Records != 5000 || s.Throughput.Mode != Unlimited || len(s.Brokers) != 2 || s.Acks != sarama.WaitForAll || !s.Idempotent ||
		s.Linger != 7*time.Millisecond || s.BatchSize != 16384 || s.Codec != sarama.CompressionLZ4 ||
		s.BufferMemory != 1_000_000 || s.DeliveryTimeout != 9*time.Second || !s.Quiet {
		t.Errorf("read %+v", s)
	}
}

func TestFlags_ProducerPropsAsOneOrSeveralArguments(t *testing.T) {
	for _, args := range []string{
		"--producer-props acks=1 linger.ms=7", "-producer-props=acks=1 linger.ms=7", "--producer-props acks=1 --producer-props linger.ms=7",
	} {
		if s := parse(t, args); s.Acks != sarama.WaitForLocal || s.Linger != 7*time.Millisecond {
			t.Errorf("%s: read acks %d, linger %s", args, s.Acks, s.Linger)
		}
	}
}

func TestFlags_ProducerConfigFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "producer.properties")
	if err := os.WriteFile(path, []byte("# ours\n\nacks = 1\nlinger.ms=7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if s := parse(t, "--producer.config "+path+" --producer-props linger.ms=8"); s.Acks != sarama.WaitForLocal || s.Linger != 8*time.Millisecond {
		t.Errorf("read acks %d, linger %s", s.Acks, s.Linger)
	}
	if err := os.WriteFile(path, []byte("security.protocol=SSL\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var out, stderr bytes.Buffer
	code := Main(t.Context(), []string{"--producer.config", path}, &out, &stderr)
	if code != 2 || !strings.Contains(stderr.String(), "unsupported setting security.protocol") || !strings.Contains(stderr.String(), path) {
		t.Errorf("a setting that is not known: exit %d, %q; want 2, its name and that of the file", code, &stderr)
	}
}

func TestFlags_IdempotenceRequiresAcksAll(t *testing.T) {
	for args, want := range map[string]bool{"": true, "--acks 1": false, "--acks 0": false, "--idempotence=false": false} {
		if s := parse(t, args); s.Idempotent != want {
			t.Errorf("%q: idempotent is %v, want %v", args, s.Idempotent, want)
		}
	}
}

func TestFlags_SeedIsRandomOrDerivedFromRunID(t *testing.T) {
	a, b := parse(t, ""), parse(t, "")
	if a.Seed == 0 || a.Seed == b.Seed {
		t.Errorf("drew %d, then %d", a.Seed, b.Seed)
	}
	a, b = parse(t, "--run-id x"), parse(t, "--run-id x")
	if other := parse(t, "--run-id y"); a.Seed == 0 || a.Seed != b.Seed || a.Seed == other.Seed {
		t.Errorf("run x has %d and %d, run y %d", a.Seed, b.Seed, other.Seed)
	}
}

func TestCommandLine_PrintsVersion(t *testing.T) {
	var out, stderr bytes.Buffer
	if code := Main(t.Context(), []string{"--version"}, &out, &stderr); code != 0 || !strings.HasPrefix(out.String(), "weir-producer ") {
		t.Errorf("exit %d, %q", code, &out)
	}
}
