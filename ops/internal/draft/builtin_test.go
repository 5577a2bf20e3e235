package draft

import (
	"os"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/subnet"
)

// ops down removes a built-in stack's file only if it is unedited.
func TestIsGenerated(t *testing.T) {
	for _, name := range []string{app.LocalStack, articleStack, kraftStack} {
		d, _ := Builtin(name)
		d.Subnet = subnet.Choices(d.subnet())[2]
		generated, err := d.withSafeguards(name).YAML(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			what, text string
			want       bool
		}{
			{"unedited", string(generated), true},
			{"edited", strings.Replace(string(generated), "partitions: 3", "partitions: 4", 1), false},
			{"without a guard", string(generated) + "    verify: false\n", false},
		} {
			p := drive.Project{Root: t.TempDir()}
			if err := os.WriteFile(p.StackFile(name), []byte(c.text), 0o644); err != nil {
				t.Fatal(err)
			}
			if got := IsGenerated(p, name); got != c.want {
				t.Errorf("%s, %s: got %t, want %t", name, c.what, got, c.want)
			}
		}
	}
}
