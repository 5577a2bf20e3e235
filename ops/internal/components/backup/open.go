package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/job/backup"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// opened is a backup with its newest checkpoint.
type opened struct {
	archive.Archive
	location string
	head     *archive.Checkpoint
	// damaged has an error for each newer checkpoint.
	damaged []error
	// declared is nil if the backup was given by its location. session is nil if nothing needs the cluster.
	declared *inventory.Backup
	session  *opsconn.Session
}

func locationOf(b inventory.Backup) string {
	if store.IsURL(b.To) {
		return b.To
	}
	return b.Machine + ":" + b.To
}

func openStore(ctx context.Context, s *opsconn.Session, location string, from store.Reader) (o opened, err error) {
	o = opened{Archive: archive.Archive{Store: from}, location: location, session: s}
	if o.head, o.damaged, err = o.Head(ctx); errors.Is(err, archive.ErrEmpty) {
		err = fmt.Errorf("%w in %s", err, location)
	}
	return o, err
}

// openDeclared uses the encryption keys of the service, unless others are given.
func openDeclared(ctx context.Context, s *opsconn.Session, b inventory.Backup, keys ...store.Key) (opened, error) {
	from, err := declaredStore(ctx, s, b)
	if err == nil && len(keys) == 0 {
		keys, err = store.LoadKeys(b.EncryptionKeys, func(id string) ([]byte, error) {
			return machineDir{machine: s.On(b.Machine)}.Get(ctx, backup.Job(b.Name).FileOf(id))
		})
	}
	if err != nil {
		return opened{}, err
	}
	o, err := openStore(ctx, s, locationOf(b), store.Decrypt(from, keys...))
	o.declared = &b
	return o, err
}

// declaredStore uses the credentials of the service, and also its machine's network if this host cannot reach S3.
func declaredStore(ctx context.Context, s *opsconn.Session, b inventory.Backup) (store.Reader, error) {
	machine := s.On(b.Machine)
	if !store.IsURL(b.To) {
		return machineDir{machine, b.To}, nil
	}
	o := store.S3Options{AccessKeyID: b.AccessKeyID, Dial: remote.Via(new(net.Dialer), machine).DialContext}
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

// withBackup opens the backup that a command's argument selects. It connects to the cluster only if that is needed.
func (a commands) withBackup(ctx context.Context, args []string, needsCluster bool, do func(opened) error) (err error) {
	defer func() { err = withStoreHint(err) }()
	selected := strings.Join(args, "")
	machine, dir, onMachine := strings.Cut(selected, ":/")
	onMachine = onMachine && !store.IsURL(selected) && !strings.Contains(machine, "/")
	byName := !strings.ContainsAny(selected, "/.")
	var s *opsconn.Session
	if needsCluster || onMachine || byName {
		if s, err = a.Session(ctx); err != nil {
			return err
		}
		defer s.Close()
	}
	var o opened
	switch {
	case byName:
		o, err = openByName(ctx, s, selected, *a.keys)
	case onMachine:
		o, err = openStore(ctx, s, selected, store.Decrypt(machineDir{s.On(machine), "/" + dir}, *a.keys...))
	default:
		o, err = openLocation(ctx, s, selected, *a.keys)
	}
	if err != nil {
		return err
	}
	for _, err := range o.damaged {
		a.Console.Warn(fmt.Sprintf("%v; using an older checkpoint", err))
	}
	return do(o)
}

func openByName(ctx context.Context, s *opsconn.Session, name string, keys []store.Key) (opened, error) {
	var names []string
	for _, b := range s.Cluster.Backups {
		names = append(names, b.Name)
	}
	i := slices.Index(names, name)
	switch {
	case name == "" && len(names) == 1:
		i = 0
	case len(names) == 0:
		return opened{}, exit.Usage(hint.Wrap(errors.New("the cluster has no backup"), "declare one and run `ops up`, or pass a location such as s3://BUCKET/PREFIX or ./DIRECTORY (docs/backups.md)"))
	case i < 0:
		return opened{}, exit.Usage(hint.Wrap(errors.New("expected the name or the location of a backup"), "the cluster has %s", phrase.List(names)))
	}
	b := s.Cluster.Backups[i]
	o, err := openDeclared(ctx, s, b, keys...)
	if errors.As(err, new(*remote.ConnectError)) && store.IsURL(b.To) {
		err = hint.Wrap(err, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and pass %s instead of the backup's name", remote.Quote(b.To))
	}
	return o, err
}

func openLocation(ctx context.Context, s *opsconn.Session, location string, keys []store.Key) (opened, error) {
	from, err := store.Open(location, store.S3Options{})
	if err != nil {
		return opened{}, exit.Usage(err)
	}
	o, err := openStore(ctx, s, location, store.Decrypt(from, keys...))
	if errors.Is(err, fs.ErrPermission) && store.IsURL(location) {
		err = hint.Wrap(err, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return o, err
}
