package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestExamples_CompileAgainstTheWorkTree(t *testing.T) {
	script, err := filepath.Abs("../examples.sh")
	if err != nil {
		t.Fatal(err)
	}
	const (
		library = "package api\n\nfunc InExample() {}\nfunc InTest() {}\nfunc InSnippet() {}\nfunc Unused() {}\n"
		header  = "package main\n\nimport \"m/api\"\n\n"
		manual  = "```go\n" + header + "func main() { api.InSnippet() }\n```\n\n" +
			"<!-- examples/a/main.go -->\n```go\napi.InExample()\n```\n"
	)
	for name, c := range map[string]struct{ removed, readme, want string }{
		"name that the manual omits": {removed: "Unused"},
		"name in an example":         {removed: "InExample", want: "undefined: api.InExample"},
		"name in an example's test":  {removed: "InTest", want: "undefined: api.InTest"},
		"name in a snippet":          {removed: "InSnippet", want: "undefined: api.InSnippet"},
		"fragment without a source":  {removed: "Unused", readme: "```go\napi.Unused()\n```\n", want: "README.md:2:"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			err := os.CopyFS(dir, fstest.MapFS{
				"go.mod":                       {Data: []byte("module m\n\ngo 1.27\n")},
				"api/api.go":                   {Data: []byte(strings.Replace(library, c.removed, "Other", 1))},
				"README.md":                    {Data: []byte(c.readme)},
				"docs/page.md":                 {Data: []byte(manual)},
				"docs/examples/a/go.mod":       {Data: []byte("module a\n")},
				"docs/examples/a/main.go":      {Data: []byte(header + "func main() { api.InExample() }\n")},
				"docs/examples/a/main_test.go": {Data: []byte(header + "var _ = api.InTest\n")},
			})
			if err != nil {
				t.Fatal(err)
			}
			const commit = `git init -q; git add README.md docs; git -c user.name=t -c user.email=t commit -qm manual`
			run := exec.CommandContext(t.Context(), "sh", "-ec", commit+`; rm -r docs; "$0" HEAD`, script)
			run.Dir = dir
			output, err := run.CombinedOutput()
			if (err != nil) != (c.want != "") || !strings.Contains(string(output), c.want) {
				t.Errorf("got %v and %q, want the error %q", err, output, c.want)
			}
		})
	}
}
