package stacks

import "weir/ops/internal/app"

// WantsSecret exports wantsSecret for external tests that use the full ops command tree.
func WantsSecret(a *app.App, err error) error { return commands{a}.wantsSecret(err) }
