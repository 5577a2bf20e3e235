package stack_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
)

func TestProgram_RejectsInvalidJobArgsBeforeDeclaring(t *testing.T) {
	const picky = `#!/bin/sh
[ "$1" = --check ] || exit 9
case "$*" in *--pages=none*) echo usage >&2; echo "weir-producer: --pages none: want a number; see weir-producer --help" >&2; exit 2;; esac`
	const old = `#!/bin/sh
echo "flag provided but not defined: -check" >&2; exit 2`
	for _, c := range []struct{ name, program, pages, want string }{
		{"rejected", picky, "none", "jobs[0].args.pages: weir-producer: --pages none: want a number; see bin/jobs/linux-" + runtime.GOARCH + "/weir-producer --help"},
		{"accepted", picky, "5", ""},
		{"program without --check", old, "none", ""},
		{"program for another platform", "\x7fELF", "none", ""},
		{"missing", "", "5", "jobs[0]: job binary bin/jobs/linux-" + runtime.GOARCH + "/weir-producer not found; build it with make build"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			file := filepath.Join(root, "bin", "jobs", "linux-"+runtime.GOARCH, "weir-producer")
			if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
				t.Fatal(err)
			}
			if c.program != "" {
				if err := os.WriteFile(file, []byte(c.program), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			d := resourceRecorder{inputs: map[string]property.Map{}}
			err := pulumi.RunErr(stack.ProgramIn(root), pulumi.WithMocks("weir", "test", &d), func(info *pulumi.RunInfo) {
				cluster := strings.Replace(declaredCluster, `"topic": "t"}`, `"topic": "t", "args": {"pages": "`+c.pages+`"}}`, 1)
				info.Config = map[string]string{"weir:cluster": cluster}
			})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) || (len(d.inputs) == 0) != (c.want != "") {
				t.Errorf("got %v with %d resources; want %q, and resources only without it", err, len(d.inputs), c.want)
			}
		})
	}
}
