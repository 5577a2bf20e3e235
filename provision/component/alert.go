package component

import (
	"fmt"
	"time"

	"weir/provision/kafka/security/certificate"
)

// Alert defines a Prometheus alerting rule.
type Alert struct {
	Name string
	// Component is the name of the optional component that the alert is about. It is empty for Kafka alerts.
	Component string
	// Expr is the PromQL condition, and For is how long it must hold.
	Expr string
	For  time.Duration
	// Severity is Critical or Warning, except for the watchdog.
	Severity string
	// Description describes the problem, and Next is the command to run. Both are Prometheus templates.
	Description, Next string
	// Runbook is the section of the manual to follow, in the form that messages use.
	Runbook string
}

// Alert severities. Critical needs action now, and Warning needs action soon.
const (
	Critical = "critical"
	Warning  = "warning"
)

// ExpiresSoon returns an expression for the seconds left for each certificate that has reached the alert threshold.
// prefix selects a pair of metrics with the validity period.
func ExpiresSoon(prefix string) string {
	t, start, end := certificate.AlertThreshold(), prefix+"_start_timestamp_seconds", prefix+"_end_timestamp_seconds"
	return fmt.Sprintf("%[2]s - time() < clamp_max((%[2]s - %[1]s) / %[3]d, %[4]d * 86400)", start, end, t.Divisor, t.Max/(24*time.Hour))
}
