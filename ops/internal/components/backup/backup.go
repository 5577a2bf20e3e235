// Package backup adds the backups to the ops commands that cover all components, and opens them for ops backup, which
// package backupcmd defines.
package backup

import (
	"context"
	"time"

	"weir/jobs/backup/client"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/job/backup"
	"weir/provision/remote/timeout"
)

// Descriptor describes the backups to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: backup.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return len(c.Backups) > 0 },
		Check: &descriptor.Check{
			Title: "backups are running and up to date",
			Limit: checkLimit, Layer: descriptor.Processing, Run: check, InStatus: true,
		},
		TopicNotes: topicNotes, JobWarnings: jobWarnings,
	}
}

// requestTimeout limits a request to Kafka. The commands have no overall timeout, because they can transfer terabytes.
const requestTimeout = 30 * time.Second

// KafkaClient returns a client for the session's cluster. The caller must call closePool.
func KafkaClient(ctx context.Context, s *opsconn.Session) (c *client.Client, closePool func(), _ error) {
	if err := s.RequireFeature(opsconn.AdminFeatures); err != nil {
		return nil, nil, err
	}
	config := s.Config()
	config.Net.ReadTimeout = timeout.Scaled(ctx, requestTimeout)
	pool := client.NewPool(config)
	return client.New(pool, s.Cluster.Bootstrap()), pool.Close, nil
}
