package declare

import (
	"weir/infra/stack/carry"
	"weir/infra/weir"
	"weir/provision/release/plugin"
)

// Plugins returns the input for a list of plugins. It is nil for an empty list, so that existing stacks see no diff.
func Plugins(plugins []plugin.Plugin) weir.PluginArrayInput {
	if len(plugins) == 0 {
		return nil
	}
	var inputs weir.PluginArray
	for _, p := range plugins {
		var args weir.PluginArgs
		carry.Copy(&args, p)
		inputs = append(inputs, args)
	}
	return inputs
}
