package service

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
	"weir/jobs/internal/program"
	"weir/jobs/kafkaclient"
)

// secretFile is the systemd credential that holds the S3 secret access key.
const secretFile = "secret"

type settings struct {
	name, machine   string
	brokers, topics []string
	to, accessKeyID string
	exclude, keyIDs []string
	instanceRole    bool
	interval, keep  time.Duration
	metricsAddress  string
}

func (s *settings) flags(f *program.Flags) (check func() error) {
	host, _ := os.Hostname() // only a default
	brokers := f.String("brokers", "", "bootstrap servers, as `host:port,...`")
	f.StringVar(&s.name, "name", "main", "`name` of the backup in the metrics")
	f.StringVar(&s.machine, "machine", host, "`name` of this writer")
	f.Func("topic", "copy the topics that match this regular `expression`; can be repeated", appendTo(&s.topics))
	f.Func("exclude", "omit the topics that match this regular `expression`; can be repeated", appendTo(&s.exclude))
	f.Func("encryption-key", "encrypt with the key in the systemd credential with this `id`; repeat it for earlier keys", appendTo(&s.keyIDs))
	f.BoolVar(&s.instanceRole, "instance-role", false, "get the S3 credentials from EC2's instance metadata service")
	f.StringVar(&s.to, "to", "", "destination: an existing directory, or an s3:// `URL`")
	f.StringVar(&s.accessKeyID, "access-key-id", "", "S3 access key `id`, whose secret is the systemd credential "+secretFile)
	f.DurationVar(&s.interval, "interval", 30*time.Second, "time between checkpoints")
	f.DurationVar(&s.keep, "keep", 0, "how far back a restore can go; 0 deletes nothing")
	f.StringVar(&s.metricsAddress, "metrics-address", "127.0.0.1:9500", "serve /metrics and /healthy on `host:port`")
	return func() error {
		var ok bool
		switch s.brokers, ok = kafkaclient.Brokers(*brokers); {
		case !ok:
			return errors.New("invalid --brokers: expected a comma-separated list of host:port")
		case s.to == "" || len(s.topics) == 0:
			return errors.New("--to and --topic are required")
		case s.interval < time.Second || s.keep < 0:
			return errors.New("--interval must be at least 1s, and --keep must not be negative")
		}
		_, err := archive.Matcher(s.topics, s.exclude...)
		return err
	}
}

func appendTo(list *[]string) func(string) error {
	return func(value string) error {
		*list = append(*list, value)
		return nil
	}
}

func credential(name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(os.Getenv("CREDENTIALS_DIRECTORY"), name))
}

// withKeyAdvice names the setting that resolves a missing key.
func withKeyAdvice(err error) error {
	if missing, ok := errors.AsType[*store.KeyError](err); ok {
		return fmt.Errorf("%w; append %q to the backup's encryptionKeys, or choose another destination", err, missing.Needed)
	}
	return err
}

func (s settings) store() (store.Store, error) {
	o := store.S3Options{AccessKeyID: s.accessKeyID}
	if s.instanceRole {
		o.Role = &store.Role{Endpoint: store.MetadataEndpoint, Dial: new(net.Dialer).DialContext}
	} else if s.accessKeyID != "" {
		secret, err := credential(secretFile)
		if err != nil {
			return nil, fmt.Errorf("read the secret access key: %w", err)
		}
		o.SecretAccessKey = string(secret)
	}
	return store.Open(s.to, o)
}
