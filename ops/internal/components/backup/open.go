package backup

import (
	"context"
	"errors"
	"fmt"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/job/backup"
)

// Opened is a backup with its newest checkpoint.
type Opened struct {
	archive.Archive
	location string
	Newest   *archive.Checkpoint
	// Damaged has an error for each newer checkpoint.
	Damaged []error
	// Declared is nil if the backup was given by its location. Session is nil if nothing needs the cluster.
	Declared *inventory.Backup
	Session  *opsconn.Session
}

func locationOf(b inventory.Backup) string {
	if store.IsURL(b.To) {
		return b.To
	}
	return b.Machine + ":" + b.To
}

// OpenStore reads the newest intact checkpoint of a store. location names the store in messages, and s may be nil.
func OpenStore(ctx context.Context, s *opsconn.Session, location string, from store.Reader) (o Opened, err error) {
	o = Opened{Archive: archive.Archive{Store: from}, location: location, Session: s}
	if o.Newest, o.Damaged, err = o.Head(ctx); errors.Is(err, archive.ErrEmpty) {
		err = fmt.Errorf("%w in %s", err, location)
	}
	return o, err
}

// OpenDeclared uses the encryption keys of the service, unless others are given.
func OpenDeclared(ctx context.Context, s *opsconn.Session, b inventory.Backup, keys ...store.Key) (Opened, error) {
	from, err := declaredStore(ctx, s, b)
	if err == nil && len(keys) == 0 {
		keys, err = store.LoadKeys(b.EncryptionKeys, func(id string) ([]byte, error) {
			return machineDir{machine: s.On(b.Machine)}.Get(ctx, backup.Job(b.Name).FileOf(id))
		})
	}
	if err != nil {
		return Opened{}, err
	}
	o, err := OpenStore(ctx, s, locationOf(b), store.Decrypt(from, keys...))
	o.Declared = &b
	return o, err
}

// declaredStore uses the credentials of the service, and also its machine's network if this host cannot reach S3.
func declaredStore(ctx context.Context, s *opsconn.Session, b inventory.Backup) (store.Reader, error) {
	machine := s.On(b.Machine)
	if !store.IsURL(b.To) {
		return machineDir{machine, b.To}, nil
	}
	o := store.S3Options{AccessKeyID: b.AccessKeyID, Dial: s.From(b.Machine).DialContext}
	if b.InstanceRole { // always through the tunnel, because this host may have a role of its own
		o.Role = &store.Role{Endpoint: store.MetadataEndpoint, Dial: machine.DialContext}
		return store.Open(b.To, o)
	}
	secret, err := machineDir{machine: machine}.Get(ctx, backup.Job(b.Name).SecretFile())
	if err != nil {
		return nil, fmt.Errorf("read the S3 credentials: %w", err)
	}
	o.SecretAccessKey = string(secret)
	return store.Open(b.To, o)
}
