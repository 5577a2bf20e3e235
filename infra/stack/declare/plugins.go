package declare

import (
	"weir/infra/stack/carry"
	"weir/infra/weir"
	"weir/provision/release/plugin"
)

// Plugins returns the input for a list of plugins.
func Plugins(plugins []plugin.Plugin) weir.PluginArrayInput {
	var inputs weir.PluginArray
	for _, p := range plugins {
		var args weir.PluginArgs
		carry.Copy(&args, p)
		inputs = append(inputs, args)
	}
	return inputs
}
