package config

import "reflect"

// How classifies the effect of changing a key on a running cluster.
type How string

// The possible effects of changing a key.
const (
	// Live changes interrupt neither the brokers nor ZooKeeper.
	Live How = "live"
	// Rolls changes cause a rolling restart of the servers that read the key.
	Rolls How = "rolls"
	// Steps changes are applied in several stages, in an order that preserves the data.
	Steps How = "steps"
	// Refused changes make preview and up fail before anything is modified.
	Refused How = "refused"
)

// Change describes the effect of changing one key.
type Change struct {
	How How
	// Note explains how to make a refused change manually. For other changes, it describes side effects.
	Note string
}

// Changes maps keys to the effect of changing them. A key is named by its type and its YAML name, such as
// "ZooKeeper.clientPort".
type Changes map[string]Change

// WithDefault gives the same effect to all keys of the sections that have no row yet, and returns the table.
func (rows Changes) WithDefault(change Change, sections ...any) Changes {
	for _, section := range sections {
		t := reflect.TypeOf(section)
		for _, f := range Fields(t) {
			if key := t.Name() + "." + f.Tag.Get("yaml"); rows[key] == (Change{}) {
				rows[key] = change
			}
		}
	}
	return rows
}
