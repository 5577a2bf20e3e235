package parse_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stackfile"
)

func TestParseFile_NamesTheLimit(t *testing.T) {
	const cluster = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    topics: `
	merges := "m0: &m0 {partitions: 1}\n"
	for i := 1; i <= 10; i++ {
		merges += fmt.Sprintf("m%d: &m%[1]d {<<: [%s]}\n", i, strings.Repeat(fmt.Sprintf("*m%d,", i-1), 9))
	}
	for name, c := range map[string]struct{ file, want string }{
		"mapping that merges itself": {cluster + "[&t {name: a, <<: [*t, *t, *t, *t]}]", "line 6: the values are nested"},
		"ten levels of merges":       {merges + cluster + "[{name: a, <<: *m10}]", "limit of 1000000 values"},
		"too many topics":            {cluster + "[&t {name: a}" + strings.Repeat(",*t", 20_000) + "]", "limit of 20000 topics"},
	} {
		if _, err := parse.File(parsetest.Source("test"), []byte(c.file)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %.300v, want %q", name, err, c.want)
		}
	}
}

func TestReadFile_LimitsTheSize(t *testing.T) {
	for size, want := range map[int]string{4 << 20: "<nil>", 4<<20 + 1: "the stack file exceeds the limit of 4 MiB"} {
		file := filepath.Join(t.TempDir(), "Pulumi.test.yaml")
		if err := os.WriteFile(file, make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := stackfile.Read(file); fmt.Sprint(err) != want {
			t.Errorf("%d bytes: got %v, want %s", size, err, want)
		}
	}
}
