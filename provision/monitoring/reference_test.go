package monitoring

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"weir/testenv/golden"
)

func TestAlertsReference_IsUpToDate(t *testing.T) {
	var b strings.Builder
	b.WriteString("<!-- Generated from the alert definitions. Do not edit. To regenerate, run: go test ./provision/monitoring -run Reference -update -->\n\n" +
		"# Alerts\n\n[Monitoring](../monitoring.md) describes how to receive them. A critical alert requires immediate action.\n" +
		"Each name links to the alert's runbook, which is also in its annotation `runbook`.\n" +
		"MachineDown and MonitoringDegraded require [two monitoring machines](../monitoring.md#redundancy), and Watchdog requires `watchdog: true`.\n\n" +
		"| Alert | Meaning | Next step | Condition and duration |\n|---|---|---|---|\n")
	labels := strings.NewReplacer("{{ $value }}", "N", "{{ $value | humanizeDuration }}", "TIME", "{{ $labels.instance }}", "MACHINE", "{{ $labels.unit }}", "UNIT",
		"{{ $labels.directory }}", "DIRECTORY", "{{ $labels.group }}", "GROUP", "{{ $labels.topic }}", "TOPIC", "{{ $labels.job }}", "JOB",
		"{{ $labels.mirror }}", "MIRROR", "{{ $labels.backup }}", "BACKUP", "{{ $labels.certificate }}", "KIND",
		"{{ $labels.connector }}", "CONNECTOR", "{{ $labels.user }}", "USER", "{{ $labels.serial }}", "SERIAL", "{{ $labels.listener }}", "LISTENER", "{{ $value | humanizePercentage }}", "PERCENT")
	for _, a := range Alerts {
		condition := "`" + strings.ReplaceAll(a.Expr, "|", "\\|") + "`"
		if a.For > 0 {
			condition += ", " + strings.TrimSuffix(a.For.String(), "0s")
		}
		fmt.Fprintf(&b, "| [%s](..%s), %s | %s | `%s` | %s |\n", a.Name, strings.TrimPrefix(a.Runbook, "docs"), a.Severity, labels.Replace(a.Description), labels.Replace(a.Next), condition)
	}
	if strings.Contains(b.String(), "{{") {
		t.Error("the reference contains a template action; add a placeholder for it")
	}
	golden.File(t, "../../docs/reference/alerts.md", b.String())
}

// The link test in package docs checks that the sections exist, because the reference links to them.
func TestAlerts_HaveRunbooks(t *testing.T) {
	section := regexp.MustCompile(`^docs/[a-z-]+\.md#[a-z-]+$`)
	for _, a := range Alerts {
		if !section.MatchString(a.Runbook) {
			t.Errorf("%s: got runbook %q, want a section of the manual", a.Name, a.Runbook)
		}
	}
}

// The metrics of weir's exporter and `up` describe a machine from outside, so they also fire when it is lost.
func TestAlerts_NextStepWorksWithoutLostMachine(t *testing.T) {
	fromOutside := regexp.MustCompile(`\b(weir_\w+|up)\b`)
	for _, a := range Alerts {
		if fromOutside.MatchString(a.Expr) && strings.Contains(a.Next, "$labels.instance") {
			t.Errorf("%s can fire for an unreachable machine, but suggests %q", a.Name, a.Next)
		}
	}
}
