package connect

import (
	"slices"
	"time"

	"weir/provision/component"
	"weir/provision/inventory"
)

// Descriptor describes Kafka Connect.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: Component, Title: "Kafka Connect", Services: declaredServices, Alerts: alerts(),
		Resources: []component.Resource{
			{Kind: "Connect", Stage: component.Clients, Resumable: true, Placement: component.FromInputs(savedInputs.placement)},
			{Kind: "Connectors", Stage: component.Clients},
		},
	}
}

func declaredServices(c inventory.Cluster, machine string) []inventory.Service {
	if c.Connect == nil || !slices.Contains(c.Connect.Workers, machine) {
		return nil
	}
	return []inventory.Service{{Name: Component, Unit: Unit, Port: c.Connect.Port}}
}

// savedInputs holds the resource's inputs that locate its machines.
type savedInputs struct {
	Workers []component.Node `json:"workers"`
}

func (in savedInputs) placement() []component.Placement {
	return component.UniformPlacement(in.Workers)
}

// current selects the machines whose supervisor still runs. A removed worker leaves its last metrics behind until
// the machine reboots.
const current = `time() - weir_connect_check_timestamp_seconds < 180`

// stalled selects the mirrors that lag, that no worker reports as running, or whose measurement is missing or has failed
// four times in a row. The result has one series for each mirror, so a change of the cause does not reset the alert.
const stalled = `count by (mirror) (((weir_connect_mirror_lag_seconds > 300 or weir_connect_mirror_check_age_seconds > 120) and on (instance) (` + current + `)) or ` +
	mirrorRunning + ` == 0 or (` + mirrorRunning + ` unless on (mirror) (weir_connect_mirror_check_age_seconds and on (instance) (` + current + `))))`

const mirrorRunning = `max by (mirror) (weir_connect_mirror_running and on (instance) (` + current + `))`

func alerts() []component.Alert {
	return []component.Alert{
		{
			Name: "ConnectTaskFailed", Component: Component, For: 5 * time.Minute, Severity: component.Critical,
			Expr:        `max by (connector) (weir_connect_task_failed and on (instance) (` + current + `)) > 0`,
			Description: `Connector {{ $labels.connector }} keeps failing, although it is restarted automatically.`,
			Next:        "ops connector describe {{ $labels.connector }}",
			Runbook:     "docs/runbooks.md#a-connector-fails",
		},
		{
			Name: "ConnectWorkerDown", Component: Component, For: 5 * time.Minute, Severity: component.Warning,
			Expr:        `(weir_connect_worker_up == 0 and on (instance) (` + current + `)) or absent(` + current + `)`,
			Description: `A Kafka Connect worker is down or cannot reach the brokers.`,
			Next:        "ops verify --only connect",
			Runbook:     "docs/runbooks.md#a-connector-fails",
		},
		{
			Name: "MirrorSourceDown", Component: Component, For: 5 * time.Minute, Severity: component.Warning,
			Expr:        `min by (connector) (weir_connect_mirror_source_up and on (instance) (` + current + `)) == 0`,
			Description: `Connector {{ $labels.connector }} cannot reach its source cluster.`,
			Next:        "ops mirror status",
			Runbook:     "docs/runbooks.md#a-mirror-is-behind",
		},
		{
			Name: "MirrorStalled", Component: Component, For: 3 * time.Minute, Severity: component.Critical,
			Expr:        stalled,
			Description: `Mirror {{ $labels.mirror }} is more than five minutes behind its source, is not running, or cannot measure its lag. A failover would lose records.`,
			Next:        "ops mirror status",
			Runbook:     "docs/runbooks.md#a-mirror-is-behind",
		},
		{
			Name: "MirrorTopicsBlocked", Component: Component, For: 5 * time.Minute, Severity: component.Critical,
			Expr:        `max by (mirror) (weir_connect_mirror_blocked_topics and on (instance) (` + current + `)) > 0`,
			Description: `Mirror {{ $labels.mirror }} does not copy {{ $value }} of its topics, or their copies are incomplete.`,
			Next:        "ops mirror status",
			Runbook:     "docs/mirrors.md#blocked-topics",
		},
		{
			Name: "ConnectSourceDisconnected", Component: Component, For: 5 * time.Minute, Severity: component.Critical,
			Expr:        `min by (connector) (weir_connect_source_connected and on (instance) (` + current + `)) == 0`,
			Description: `Connector {{ $labels.connector }} is running, but is not connected to its database and captures no changes.`,
			Next:        "ops connector describe {{ $labels.connector }}",
			Runbook:     "docs/runbooks.md#a-connector-fails",
		},
		{
			Name: "ConnectCertificateExpires", Component: Component, Severity: component.Warning,
			Expr:        `(` + component.ExpiresSoon("weir_connect_certificate") + `) and on (instance) (` + current + `)`,
			Description: `The {{ $labels.certificate }} certificate of the Connect worker on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. After that, its connectors fail.`,
			Next:        "ops repair --certificates",
			Runbook:     "docs/runbooks.md#a-certificate-expires",
		},
	}
}
