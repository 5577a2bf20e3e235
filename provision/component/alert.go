package component

import "time"

// Alert defines a Prometheus alerting rule.
type Alert struct {
	Name string
	// Component is the name of the optional component that the alert is about. It is empty for Kafka alerts.
	Component string
	// Expr is the PromQL condition, and For is how long it must hold.
	Expr string
	For  time.Duration
	// Severity is Critical or Warning.
	Severity string
	// Description describes the problem, and Next is the command to run. Both are Prometheus templates.
	Description, Next string
}

// Alert severities. Critical needs action now, and Warning needs action soon.
const (
	Critical = "critical"
	Warning  = "warning"
)
