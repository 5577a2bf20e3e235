package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"weir/jobs/backup/store"
	"weir/ops/internal/components/backup"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// withBackup opens the backup that a command's argument selects. It connects to the cluster only if that is needed.
func (a commands) withBackup(ctx context.Context, args []string, needsCluster bool, do func(backup.Opened) error) (err error) {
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
	var o backup.Opened
	switch {
	case byName:
		o, err = openByName(ctx, s, selected, *a.keys)
	case onMachine:
		o, err = backup.OpenStore(ctx, s, selected, store.Decrypt(backup.MachineDir(s.On(machine), "/"+dir), *a.keys...))
	default:
		o, err = openLocation(ctx, s, selected, *a.keys)
	}
	if err != nil {
		return err
	}
	for _, err := range o.Damaged {
		a.Console.Warn(fmt.Sprintf("%v; using an older checkpoint", err))
	}
	return do(o)
}

func openByName(ctx context.Context, s *opsconn.Session, name string, keys []store.Key) (backup.Opened, error) {
	var names []string
	for _, b := range s.Cluster.Backups {
		names = append(names, b.Name)
	}
	i := slices.Index(names, name)
	switch {
	case name == "" && len(names) == 1:
		i = 0
	case len(names) == 0:
		return backup.Opened{}, exit.Usage(hint.Wrap(errors.New("the cluster has no backup"), "declare one and run `ops up`, or pass a location such as s3://BUCKET/PREFIX or ./DIRECTORY (docs/backups.md)"))
	case i < 0:
		return backup.Opened{}, exit.Usage(hint.Wrap(errors.New("expected the name or the location of a backup"), "the cluster has %s", phrase.List(names)))
	}
	b := s.Cluster.Backups[i]
	o, err := backup.OpenDeclared(ctx, s, b, keys...)
	if errors.As(err, new(*remote.ConnectError)) && store.IsURL(b.To) {
		err = hint.Wrap(err, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and pass %s instead of the backup's name", remote.Quote(b.To))
	}
	return o, err
}

func openLocation(ctx context.Context, s *opsconn.Session, location string, keys []store.Key) (backup.Opened, error) {
	from, err := store.Open(location, store.S3Options{})
	if err != nil {
		return backup.Opened{}, exit.Usage(err)
	}
	o, err := backup.OpenStore(ctx, s, location, store.Decrypt(from, keys...))
	if errors.Is(err, fs.ErrPermission) && store.IsURL(location) {
		err = hint.Wrap(err, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return o, err
}
