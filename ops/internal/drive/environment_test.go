package drive

import (
	"os"
	"testing"
)

func TestIsolateEnvironment_HidesAndRestoresVariables(t *testing.T) {
	t.Setenv("PULUMI_EXPERIMENTAL", "true")
	restore := isolateEnvironment(Variable{Name: "PULUMI_DEBUG_PROVIDERS", Value: "weir:1"})
	if _, set := os.LookupEnv("PULUMI_EXPERIMENTAL"); set || os.Getenv("PULUMI_DEBUG_PROVIDERS") != "weir:1" {
		t.Errorf("the engine has %v", os.Environ())
	}
	restore()
	if _, set := os.LookupEnv("PULUMI_DEBUG_PROVIDERS"); set || os.Getenv("PULUMI_EXPERIMENTAL") != "true" {
		t.Errorf("afterwards there is %v", os.Environ())
	}
}
