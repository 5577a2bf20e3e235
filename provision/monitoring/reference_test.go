package monitoring

import (
	"fmt"
	"strings"
	"testing"

	"weir/testenv/golden"
)

func TestAlertsReference_IsUpToDate(t *testing.T) {
	var b strings.Builder
	b.WriteString("<!-- Generated from the alert definitions. Do not edit. To regenerate, run: go test ./provision/monitoring -run Reference -update -->\n\n" +
		"# Alerts\n\n[Monitoring](../monitoring.md) describes how to receive them. A critical alert requires immediate action.\n" +
		"MachineDown and MonitoringDegraded require [two monitoring machines](../monitoring.md#redundancy), and Watchdog requires `watchdog: true`.\n\n" +
		"| Alert | Meaning | Next step | Condition and duration |\n|---|---|---|---|\n")
	labels := strings.NewReplacer("{{ $value }}", "N", "{{ $value | humanizeDuration }}", "TIME", "{{ $labels.instance }}", "MACHINE", "{{ $labels.unit }}", "UNIT",
		"{{ $labels.directory }}", "DIRECTORY", "{{ $labels.group }}", "GROUP", "{{ $labels.topic }}", "TOPIC", "{{ $labels.job }}", "JOB",
		"{{ $labels.mirror }}", "MIRROR", "{{ $labels.certificate }}", "KIND",
		"{{ $labels.connector }}", "CONNECTOR", "{{ $labels.user }}", "USER", "{{ $labels.serial }}", "SERIAL", "{{ $labels.listener }}", "LISTENER", "{{ $value | humanizePercentage }}", "PERCENT")
	for _, a := range Alerts {
		condition := "`" + strings.ReplaceAll(a.Expr, "|", "\\|") + "`"
		if a.For > 0 {
			condition += ", " + strings.TrimSuffix(a.For.String(), "0s")
		}
		fmt.Fprintf(&b, "| %s, %s | %s | `%s` | %s |\n", a.Name, a.Severity, labels.Replace(a.Description), labels.Replace(a.Next), condition)
	}
	if strings.Contains(b.String(), "{{") {
		t.Error("the reference contains a template action; add a placeholder for it")
	}
	golden.File(t, "../../docs/reference/alerts.md", b.String())
}
