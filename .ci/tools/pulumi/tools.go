//go:build tools

// Package tools pins the version of the Pulumi CLI. It is a separate module to keep the CLI's many dependencies
// out of weir's go.mod.
package tools

import _ "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi"
