package testcluster_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// An application imports the module that make sdks writes.
func TestModule(t *testing.T) {
	const manifest = "module shop\n\ngo 1.21\n\nrequire weir/ops/testcluster v0.0.0\n\nreplace weir/ops/testcluster => ./sdk\n"
	dir := t.TempDir()
	run := func(t *testing.T, script string) string {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script, dir, manifest)
		cmd.Env = append(os.Environ(), "GOPROXY=off", "GOSUMDB=off",
			"PATH="+filepath.Join(dir, "fake")+":"+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	run(t, `cp -R testdata/shop/. "$0"; ../../.ci/tools/package/testcluster.sh "$0/sdk"; cd "$0"; printf %s "$1" >go.mod; ln -s ops fake/pulumi-resource-weir`)
	t.Run("changes no version", func(t *testing.T) {
		if got := run(t, `cd "$0"; go mod tidy; cat go.mod`); got != manifest {
			t.Errorf("got\n%s\nwant\n%s", got, manifest)
		}
	})
	t.Run("a module that requires weir needs no archive", func(t *testing.T) {
		const script = `weir=$(cd ../.. && pwd); mkdir "$0/ours"; cd "$0/ours"; cp "$weir/go.mod" "$weir/go.sum" .
go mod edit -module ours -dropreplace github.com/charmbracelet/bubbletea
go mod edit -require weir@v0.0.0 -replace "weir=$weir"
go list -find -mod=mod -f '{{.Module.Path}}' weir/ops/testcluster weir/infra/weir >modules 2>errors || cat errors
cat modules`
		if got := run(t, script); got != "weir\nweir\n" {
			t.Errorf("got %q, want both packages from module weir", got)
		}
	})
	t.Run("results are not cached", func(t *testing.T) {
		if got := run(t, `cd "$0"; go test -vet=off ./...; go test -vet=off ./...`); strings.Contains(got, "(cached)") || strings.Count(got, "ok ") != 4 {
			t.Errorf("got\n%s\nwant two runs of both packages", got)
		}
	})
}
