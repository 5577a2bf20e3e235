package provider

import (
	"os"
	"path/filepath"
	"testing"
	"weir/provision/network/networktest"
)

func TestOpen_RecordsFirstUpdateInIgnoredDirectory(t *testing.T) {
	root := t.TempDir()
	t.Setenv("WEIR_ROOT", root)
	if err := os.WriteFile(filepath.Join(root, "Pulumi.yaml"), []byte("name: shop\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, env, err := open(Options{Network: networktest.New(t)}, PulumiCLI, plainCLI)
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	if env.Runs.Root != root {
		t.Errorf("got run logs in %q, want them in %q", env.Runs.Root, root)
	}
	if got, err := os.ReadFile(filepath.Join(root, workDir, ".gitignore")); string(got) != "*\n" {
		t.Errorf("got the .gitignore %q and error %v, want one that ignores everything", got, err)
	}
}
