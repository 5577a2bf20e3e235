// Package opstest exports aliases for the types of the JSON documents that ops prints. They are for the end-to-end
// tests, which cannot import the internal packages of ops.
//
// This package is not part of weir's public API.
package opstest

import (
	"weir/ops/internal/inspect/runs"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/machines/rollcmd"
	"weir/provision/kafka/procedure/reassign"
)

// The documents that these commands print with --output json.
type (
	Status       = status.Status     // ops status
	Run          = runs.Detail       // ops runs show
	RollPlan     = rollcmd.Plan      // ops roll --dry-run
	Reassignment = reassign.Document // ops topic reassign, ops balance
)
