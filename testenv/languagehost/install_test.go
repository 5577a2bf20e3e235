package main

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestInstall_PrefersPulumisHost(t *testing.T) {
	script, err := filepath.Abs("install.sh")
	if err != nil {
		t.Fatal(err)
	}
	// The stub of go prints a file instead of its build information.
	const stubs = `mkdir bin path release; host=pulumi-language-go
put() { echo "$2" >"$1"; chmod +x "$1"; }
for tool in cat chmod dirname env grep readlink rm sh; do ln -s "$(command -v $tool)" path/; done
put path/go 'cat "$3"'; put release/pulumi ''; ln -s ../release/pulumi path/
put bin/$host weir/testenv/languagehost; PATH=$PWD/path
`
	for _, c := range []struct{ name, setup, want string }{
		{"no host", "rm bin/$host", "built\n"},
		{"only weir's host", "", "built\n"},
		{"downloaded into bin", "put bin/$host official", "official\n"},
		{"on the PATH", "put path/$host official", ""},
		{"next to a linked CLI", "put release/$host official", ""},
	} {
		cmd := exec.Command("sh", "-ec", stubs+c.setup+"\n"+`"$0" sh -c 'echo built >"$1"'; [ ! -e bin/$host ] || cat bin/$host`, script)
		cmd.Dir = t.TempDir()
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != c.want {
			t.Errorf("%s: got %q in bin and the error %v, want %q", c.name, got, err, c.want)
		}
	}
}
