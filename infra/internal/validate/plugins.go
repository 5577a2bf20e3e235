package validate

import (
	"fmt"

	"weir/infra/internal/config"
	"weir/provision/plugin"
)

// PluginFiles makes the paths of local archives absolute. Only a plan needs the files, so that `ops recover` and
// `ops status` work without them.
func (c *Checker) PluginFiles(at string, plugins []config.Plugin) {
	for i := range plugins {
		if p := &plugins[i]; !plugin.Plugin(*p).Remote() {
			c.localPath(fmt.Sprintf("%s[%d].archive", at, i), &p.Archive)
		}
	}
}
