package stack_test

import (
	"fmt"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
)

func TestProgram_InstallsOnlyTheDeclaredBackupKey(t *testing.T) {
	const id = "key-3c7730e2184b060205bc"
	root, d := projectWithJobs(t), resourceRecorder{inputs: map[string]property.Map{}}
	run := func(key string) error {
		return pulumi.RunErr(stack.ProgramIn(root), pulumi.WithMocks("weir", "test", &d), func(info *pulumi.RunInfo) {
			info.Config = map[string]string{"weir:backup." + id: key, "weir:cluster": recoverableCluster(t, `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    kafka: {mode: kraft, version: 4.4.0}
    backups: [{name: main, topics: [t], to: /backup, encryptionKeys: [`+id+`, none]}]`)}
		})
	}
	for key, want := range map[string]string{"": "is not set", "WEIR-BACKUP-KEY-" + strings.Repeat("b", 64): "is not the encryption key with that id"} {
		if err := run(key); !strings.Contains(fmt.Sprint(err), want) || len(d.inputs) > 0 {
			t.Errorf("%q: got %v and %d resources, want %q", key, err, len(d.inputs), want)
		}
	}
	if err := run("WEIR-BACKUP-KEY-" + strings.Repeat("a", 64)); err != nil {
		t.Fatal(err)
	}
	res, err := serve(t).Check(p.CheckRequest{Urn: "urn:pulumi:test::weir::weir:index:Job::backup-main", Inputs: d.inputs["weir:index:Job backup-main"]})
	if err != nil || len(res.Failures) > 0 || !res.Inputs.Get("secrets").Secret() {
		t.Fatalf("got %v, %v; want the keys as a secret input", res, err)
	}
	others := fmt.Sprint(res.Inputs.Delete("secrets"))
	for text, want := range map[string]bool{"LoadCredential=": true, "/etc/weir/job-backup-main/" + id: true, "--encryption-key=" + id: true, "--encryption-key=none": true, "WEIR-BACKUP-KEY": false} {
		if strings.Contains(others, text) != want {
			t.Errorf("want %q: %t, got %s", text, want, others)
		}
	}
}
