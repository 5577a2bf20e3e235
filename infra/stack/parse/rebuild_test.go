package parse_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"go.yaml.in/yaml/v3"

	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stackfile"
)

// Pulumi records the config of each run. A lost stack file that is rebuilt from that record must be equivalent
// to the original.
func TestFileOf_RebuildsEquivalentStackFile(t *testing.T) {
	files, err := filepath.Glob("testdata/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		want, err := parse.File(parsetest.Source("lost"), text)
		if err != nil {
			continue // skip files that are invalid on purpose
		}
		var saved struct{ Config config.Map }
		if err := yaml.Unmarshal(text, &saved); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		kept, err := json.Marshal(saved.Config)
		if err != nil {
			t.Fatal(err)
		}
		written, err := stackfile.FileOf(kept, "v1:salt")
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		got, err := parse.File(parsetest.Source("lost"), written)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, and another config, for\n%s", file, err, written)
		}
		if !strings.HasPrefix(string(written), "encryptionsalt: v1:salt\nconfig:\n") {
			t.Errorf("%s: the salt is not at its top:\n%s", file, written)
		}
		compared++
	}
	if compared < 10 {
		t.Errorf("only %d files were compared", compared)
	}
}
