//go:build soak

package e2e

import (
	"fmt"
	"os"
	"testing"
)

func TestRelease_InstalledFromFileThenReplaced_Soak(t *testing.T) {
	m, web := tempMachine(t, 8), newArchiveServer(t)
	local := newFile(t, "kafka.tgz", string(archive(t, "from a file", nil)))
	sum := web.add("good", archive(t, "from the web", nil))
	t.Setenv("WEIR_CACHE", t.TempDir())
	p := newProject(t, "sources")
	p.wantReleaseInstalled(t, m, fmt.Sprintf("release: {archive: %s, sha256: %s}", local, fileSum(t, local)), "from a file")
	p.wantReleaseInstalled(t, m, web.named("good", sum), "from the web")
}

func fileSum(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return archiveServer{files: map[string][]byte{}}.add("", data)
}
