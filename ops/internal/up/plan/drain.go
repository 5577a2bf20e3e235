package plan

import (
	"fmt"
	"strings"

	"weir/ops/internal/topics/reassign"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
)

// Drain describes the reassignments with which up drains the brokers that leave, before it changes any resource.
type Drain struct {
	// Brokers are the ids of the brokers that leave.
	Brokers []int32 `json:"brokers"`
	// Throttle is the replication throttle of each broker, in bytes per second.
	Throttle int64 `json:"throttle"`
	// Plan has the moves and their result for each broker.
	Plan reassign.Document `json:"plan"`
}

// text returns the drain as a paragraph of the plan, or "" if d is nil.
func (d *Drain) text(style table.Style) string {
	if d == nil {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "brokers to drain before any other change: %s\n", strings.ReplaceAll(topic.IDs(d.Brokers), " ", ", "))
	_ = reassign.WriteRebalance(&out, d.Plan, d.Throttle, style) // a Builder never fails
	return out.String() + "\n"
}

// movesText lists the moves of the drain, or returns "" if d is nil.
func (d *Drain) movesText(style table.Style) string {
	if d == nil {
		return ""
	}
	var out strings.Builder
	_ = reassign.WriteMoves(&out, d.Plan, style)
	return "\n" + out.String()
}
