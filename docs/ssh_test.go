package docs

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

func TestDocs_SSHExamplesAreValid(t *testing.T) {
	const cluster = "machines: [{name: db-1, address: 192.168.1.1}]\nkafka: {mode: kraft, version: 4.4.0}\n"
	jumps := 0
	for page, text := range pages(t) {
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			if block[1] != "yaml" || !strings.HasPrefix(block[2], "ssh:") {
				continue
			}
			file := "config:\n  weir:cluster:\n    " + strings.ReplaceAll(cluster+block[2], "\n", "\n    ")
			c, err := parse.File(config.Source{Stack: "prod", Root: "/project", Home: "/home/fams"}, []byte(file))
			if err != nil {
				t.Errorf("%s:\n%s\n%v", page, block[2], err)
			}
			if c.SSH.Jump != nil {
				jumps++
			}
		}
	}
	if jumps == 0 {
		t.Error("no page has an example of a jump host")
	}
}
