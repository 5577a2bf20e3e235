package plan

import (
	"fmt"
	"strings"

	"weir/ops/internal/topics/movetable"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure/reassign"
)

// drainText returns the drain as a paragraph of the plan, or "" if d is nil.
func drainText(d *reassign.Proposal, style table.Style) string {
	if d == nil {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "brokers to drain before their removal: %s\n", strings.ReplaceAll(topic.IDs(d.Brokers), " ", ", "))
	_ = movetable.WriteRebalance(&out, d.Plan, d.Summary, style) // a Builder never fails
	return out.String() + "\n"
}

// movesText lists the moves of the drain, or returns "" if d is nil.
func movesText(d *reassign.Proposal, style table.Style) string {
	if d == nil {
		return ""
	}
	var out strings.Builder
	_ = movetable.WriteMoves(&out, d.Plan, style)
	return "\n" + out.String()
}

// rebalanceText is like drainText for a rebalance.
func rebalanceText(d *reassign.Proposal, style table.Style) string {
	if d == nil {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "\nproposed rebalance after adding %s:\n", reassign.NameBrokers(d.Brokers))
	_ = movetable.WriteRebalance(&out, d.Plan, d.Summary, style)
	return out.String()
}
