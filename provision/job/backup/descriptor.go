// Package backup describes the service that copies topics to a directory or to S3. It is deployed as a job, so it has no resource
// type of its own.
//
// This package is not part of weir's public API.
package backup

import (
	"time"

	"weir/provision/component"
	"weir/provision/inventory"
	"weir/provision/job"
)

// Component is the name of the component and of its services, and the kind of its jobs.
const Component = "backup"

// Job returns the name and the system user of a backup's job.
func Job(name string) job.Spec { return job.Spec{Name: Component + "-" + name, User: "weir-backup"} }

// Descriptor describes the backups.
func Descriptor() component.Descriptor {
	return component.Descriptor{Name: Component, Title: "backup", Services: declaredServices, Alerts: alerts()}
}

func declaredServices(c inventory.Cluster, machine string) (all []inventory.Service) {
	for _, b := range c.Backups {
		if b.Machine == machine {
			all = append(all, inventory.Service{Name: Component, Unit: Job(b.Name).Unit()})
		}
	}
	return all
}

func alerts() []component.Alert {
	const runbook = "docs/runbooks.md#a-backup-is-failing"
	return []component.Alert{
		{
			Name: "BackupStale", Component: Component, For: 3 * time.Minute, Severity: component.Critical,
			// One series for both causes, so that a crash loop does not reset the alert.
			Expr:        `count by (cluster, job) (time() - weir_backup_complete_timestamp_seconds > weir_backup_interval_seconds + 90 or up{job=~"backup-.+"} == 0)`,
			Description: `The newest data that {{ $labels.job }} has stored is several minutes old, or its service is down. A restore would lack the records since then.`,
			Next:        "ops verify --only backup",
			Runbook:     runbook,
		},
		{
			Name: "BackupFailing", Component: Component, For: 3 * time.Minute, Severity: component.Warning,
			Expr:        `weir_backup_failing > 0`,
			Description: `Backup {{ $labels.backup }} cannot use its destination, or cannot read some topics or group offsets.`,
			Next:        "ops verify --only backup",
			Runbook:     runbook,
		},
		{
			Name: "BackupIncomplete", Component: Component, Severity: component.Warning,
			Expr:        `weir_backup_incident_timestamp_seconds > time() - 86400`,
			Description: `In the last 24 hours, backup {{ $labels.backup }} has missed records, found a damaged object, or seen Kafka lose records.`,
			Next:        "ops backup list {{ $labels.backup }}",
			Runbook:     runbook,
		},
	}
}
