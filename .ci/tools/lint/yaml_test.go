package lint

import (
	"os"
	"path/filepath"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Only `make package` and the suite package run nfpm, so .ci/run would miss an error such as a duplicate key.
func TestToolConfigurations_AreValidYAML(t *testing.T) {
	files, err := filepath.Glob("../*/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("got files %v and error %v, want at least nfpm.yaml", files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = yaml.Unmarshal(text, new(map[string]any))
		}
		if err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}
