package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
	"weir/jobs/cluster"
	"weir/jobs/internal/program"
)

// secretFile is the systemd credential that holds the S3 secret access key.
const secretFile = "secret"

type settings struct {
	name, machine   string
	brokers, topics []string
	to, accessKeyID string
	interval, keep  time.Duration
	metricsAddress  string
}

func (s *settings) flags(f *program.Flags) (check func() error) {
	host, _ := os.Hostname() // only a default
	brokers := f.String("brokers", "", "bootstrap servers, as `host:port,...`")
	f.StringVar(&s.name, "name", "main", "`name` of the backup in the metrics")
	f.StringVar(&s.machine, "machine", host, "`name` of this writer")
	f.Func("topic", "copy the topics that match this regular `expression`; can be repeated", func(pattern string) error {
		s.topics = append(s.topics, pattern)
		return nil
	})
	f.StringVar(&s.to, "to", "", "destination: an existing directory, or an s3:// `URL`")
	f.StringVar(&s.accessKeyID, "access-key-id", "", "S3 access key `id`, whose secret is the systemd credential "+secretFile)
	f.DurationVar(&s.interval, "interval", 30*time.Second, "time between checkpoints")
	f.DurationVar(&s.keep, "keep", 0, "how far back a restore can go; 0 deletes nothing")
	f.StringVar(&s.metricsAddress, "metrics-address", "127.0.0.1:9500", "serve /metrics and /healthy on `host:port`")
	return func() error {
		var ok bool
		switch s.brokers, ok = cluster.Brokers(*brokers); {
		case !ok:
			return errors.New("invalid --brokers: expected a comma-separated list of host:port")
		case s.to == "" || len(s.topics) == 0:
			return errors.New("--to and --topic are required")
		case s.interval < time.Second || s.keep < 0:
			return errors.New("--interval must be at least 1s, and --keep must not be negative")
		}
		_, err := archive.Matcher(s.topics)
		return err
	}
}

func (s settings) store() (store.Store, error) {
	o := store.S3Options{AccessKeyID: s.accessKeyID}
	if s.accessKeyID != "" {
		secret, err := os.ReadFile(filepath.Join(os.Getenv("CREDENTIALS_DIRECTORY"), secretFile))
		if err != nil {
			return nil, fmt.Errorf("read the secret access key: %w", err)
		}
		o.SecretAccessKey = string(secret)
	}
	return store.Open(s.to, o)
}
