package rollcmd

import (
	"fmt"
	"io"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
)

// Write writes a plan as human-readable text, showing the current restart order and the gates.
func Write(w io.Writer, p Plan, style table.Style) error {
	var out strings.Builder
	fmt.Fprintf(&out, "rolling restart of cluster %s\n", table.Clean(p.Cluster))
	if p.Resumes != "" {
		fmt.Fprintf(&out, "resuming unfinished run %s\n", p.Resumes)
	}
	for _, part := range p.Parts {
		part.write(&out, style)
	}
	for _, warning := range p.Warnings {
		fmt.Fprintf(&out, "%s%s\n", style.Bad("warning: "), table.Clean(warning))
	}
	_, err := io.WriteString(w, out.String())
	return err
}

func (p Part) write(out *strings.Builder, style table.Style) {
	done, left := "restarted", "restart"
	if p.Component == Machines {
		done, left = "rebooted", "reboot"
		fmt.Fprintf(out, "\n%s to reboot\n", p.Component)
	} else {
		fmt.Fprintf(out, "\n%s (%s)\n", p.Component, table.Clean(p.Unit))
	}
	for _, m := range p.Done {
		fmt.Fprintf(out, "  -  %s  %s\n", m, style.Faint("(already "+done+")"))
	}
	for _, m := range p.Spared {
		fmt.Fprintf(out, "  -  %s  %s\n", m, style.Faint("(no "+left+" required)"))
	}
	for i, batch := range rollout.Batches(p.Order) {
		machines, remark := batch.Describe()
		fmt.Fprintf(out, "  %d. %s", i+1, machines)
		if remark != "" {
			fmt.Fprintf(out, "  %s", style.Faint("("+table.Clean(remark)+")"))
		}
		out.WriteString("\n")
	}
	if len(p.Order) == 0 && len(p.Done) == 0 {
		fmt.Fprintf(out, "  nothing to %s\n", left)
	} else if len(p.Order) == 0 {
		fmt.Fprintf(out, "  nothing left to %s; use --no-resume to %s all of them again\n", left, left)
	}
	gates := p.Gates
	if len(p.Order) == 0 {
		gates = rollout.Conditions{Healthy: gates.Healthy, FinalActions: gates.FinalActions, AfterHook: gates.AfterHook} // an interrupted run may have omitted the hook
	}
	for _, line := range gates.Lines(table.Clean) {
		fmt.Fprintf(out, "  %s\n", line)
	}
	if p.Hindrance != "" {
		fmt.Fprintf(out, "  %s%s\n", style.Bad("blocked: "), table.Clean(p.Hindrance))
	}
}
