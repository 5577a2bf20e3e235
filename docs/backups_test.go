package docs

import (
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

func TestDocs_BackupExamplesAreValid(t *testing.T) {
	const cluster = `machines: [{name: db-1, address: 192.168.1.1}]
ssh: {user: admin, agent: true, knownHosts: known_hosts}
kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}
`
	for _, page := range []string{"backups.md", "backup-storage.md"} {
		examples := 0
		for _, block := range fence.FindAllStringSubmatch(read(t, page), -1) {
			if block[1] != "yaml" {
				continue
			}
			examples++
			file := "config:\n  weir:cluster:\n    " + strings.ReplaceAll(cluster+block[2], "\n", "\n    ")
			if c, err := parse.File(config.Source{Stack: "prod", Root: "/project"}, []byte(file)); err != nil {
				t.Errorf("%s:\n%s\n%v", page, block[2], err)
			} else if len(c.Backups) == 0 || len(catalog.Warnings(c)) > 0 {
				t.Errorf("%s:\n%s\ngot %d backups and the warnings %v", page, block[2], len(c.Backups), catalog.Warnings(c))
			}
		}
		if examples == 0 {
			t.Errorf("%s has no example", page)
		}
	}
}
