package carry_test

import (
	"reflect"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
)

type (
	mode     string
	settings map[string]string
	common   struct {
		Heap   string
		Config map[string]string
	}
)

func TestCopy_CopiesFieldsByName(t *testing.T) {
	port, heap := 9092, "512m"
	from := struct {
		JVMOptions, Mode, Empty, Kept string
		Port                          *int
		Dirs                          []string
		Config                        settings
		Other                         int
		Heap                          *string
	}{"-XX", "kraft", "", "other", &port, []string{"/a"}, settings{"a": "b"}, 7, &heap}
	var spec struct {
		JvmOptions string
		Mode       mode
		Port       int
		Dirs       []string
		Kept       string
		Other      string // not copied, because the kinds differ
		common
	}
	spec.Kept = "mine"
	carry.Copy(&spec, from)
	want := spec
	want.JvmOptions, want.Mode, want.Port, want.Dirs, want.Kept, want.Other, want.common = "-XX", "kraft", 9092, []string{"/a"}, "mine", "", common{"512m", map[string]string{"a": "b"}}
	if !reflect.DeepEqual(spec, want) {
		t.Errorf("got %+v, want %+v", spec, want)
	}
	var inputs struct {
		JvmOptions, Empty pulumi.StringPtrInput
		Port              pulumi.IntPtrInput
		Dirs              pulumi.StringArrayInput
		Config            pulumi.StringMapInput
	}
	carry.Copy(&inputs, &from)
	if inputs.Empty != nil || inputs.JvmOptions == nil || inputs.Port == nil || inputs.Dirs == nil || inputs.Config == nil {
		t.Errorf("got inputs %+v, want all but the empty one", inputs)
	}
}
