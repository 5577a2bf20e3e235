package stack_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/infra/stack/parse/parsetest"
)

// The Pulumi CLI passes only the stack file, so the program reads the included files itself.
func TestProgram_ReadsIncludedFiles(t *testing.T) {
	root := t.TempDir()
	run := func(included string) (declared *stack.Resources, err error) {
		if err := os.WriteFile(filepath.Join(root, "a.yaml"), []byte(included), 0o644); err != nil {
			t.Fatal(err)
		}
		err = pulumi.RunErr(func(ctx *pulumi.Context) (err error) {
			declared, err = stack.Declare(ctx)
			return err
		}, pulumi.WithMocks("weir", "prod", &resourceRecorder{inputs: map[string]property.Map{}}), func(info *pulumi.RunInfo) {
			info.RootDirectory = root
			info.Config = map[string]string{"weir:cluster": strings.SplitN(parsetest.SecuredFile, "\n", 3)[2] + "    topics: [{name: own}]\n    include: [a.yaml]\n"}
		})
		return declared, err
	}
	if got, err := run("topics: [{name: orders}]\nusers: {shop: {}}\n"); err != nil || got.Topics["own"] == nil || got.Topics["orders"] == nil || got.Users["shop"] == nil {
		t.Errorf("got %+v, %v; want the topics own and orders, and the user shop", got, err)
	}
	if _, err := run(""); !strings.Contains(fmt.Sprint(err), "a.yaml: the file is empty") {
		t.Errorf("with an empty file: got %v", err)
	}
}
