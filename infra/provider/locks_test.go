package provider

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/blang/semver"
	"github.com/pulumi/pulumi-go-provider/integration"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/fleet"
	"weir/provision/network/networktest"
	"weir/provision/release"
)

func TestCheck_LocksAPatchReleaseInTheProject(t *testing.T) {
	project := t.TempDir()
	maven := filepath.Join(t.TempDir(), "mvn")
	if err := os.WriteFile(maven, []byte("#!/bin/sh\nmkdir out; echo jar >out/g.a-1.jar; echo g:a:jar:1:compile >list\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	check := func(kind, maven string) (digest, failure string) {
		env := &Env{
			Fleet:   &fleet.Fleet{},
			Store:   &release.Store{Dir: t.TempDir(), Maven: maven},
			Options: Options{Project: project},
		}
		env.Network = networktest.New(t)
		provider, err := New(env)
		if err != nil {
			t.Fatal(err)
		}
		server, err := integration.NewServer(t.Context(), Name, semver.MustParse(Version), integration.WithProvider(provider))
		if err != nil {
			t.Fatal(err)
		}
		inputs := validInputs(t, kind)
		inputs["release"] = property.New(object{"version": text("3.9.9")})
		res := checkedBy(t, server, kind, inputs, property.Map{})
		if len(res.Failures) > 0 {
			return "", res.Failures[0].Reason
		}
		return res.Inputs.Get("digest").AsString(), ""
	}
	if _, failure := check("Kafka", "no-such-mvn"); !strings.Contains(failure, "kafka 3.9.9 has no lock file") {
		t.Errorf("without Maven: got %q", failure)
	}
	first, failure := check("Kafka", maven)
	if second, _ := check("ZooKeeper", "no-such-mvn"); first == "" || first != second {
		t.Errorf("got digests %q and %q, %s; want the same from the project's lock file", first, second, failure)
	}
	if err := os.WriteFile(filepath.Join(project, "locks", "kafka-3.9.9.yaml"), []byte("name: kafka\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, failure := check("Kafka", maven); !strings.Contains(failure, "locks/kafka-3.9.9.yaml is damaged") {
		t.Errorf("with a damaged lock file: got %q", failure)
	}
}
