// Package request passes operator requests to a calculator that runs as a service, whose command line is fixed
// by its systemd unit. A request is a marker file in the calculator's working directory. The package also holds the other names
// that the calculator and ops share.
//
// This package is not part of weir's public API.
package request

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
)

// Rebuild requests a single run with --rebuild. The name is unlikely to collide with a user's file, which
// matters because a manually started calculator can run in any directory.
const Rebuild = ".weir-popularity-rebuild"

// FromSnapshots requests a single run with --from-snapshots.
const FromSnapshots = ".weir-popularity-from-snapshots"

// The advice in the calculator's errors. ops recognizes RebuildCommand in the journal, including that of released versions.
const (
	RebuildCommand       = "`ops job rebuild NAME`"
	RebuildAdvice        = "recount the records still in the topic with " + RebuildCommand + " (or run once with --rebuild if the job is not managed by weir)"
	RestoreAdvice        = "restore it from a backup, or " + RebuildAdvice
	FromSnapshotsCommand = "`ops job rebuild NAME --from-snapshots`"
	DamageAdvice         = "replace it with the published totals with " + FromSnapshotsCommand + " (or run once with that flag), " + RestoreAdvice
)

// StatePath is the endpoint of the metrics server that checks the state's files. It responds with StatusDamaged and the name of a
// file if the state would not survive a restart.
const (
	StatePath     = "/state"
	StatusDamaged = http.StatusConflict
)

// The metrics with which a calculator explains why its snapshots are late.
const (
	CommitMetric      = "weir_popularity_recent_commit_seconds"
	PublicationMetric = "weir_popularity_next_publication_seconds"
)

const (
	// TokenFile is the default file of the web page's access token, in the working directory.
	TokenFile = "http-token"
	// MinTokenLength is the minimum length of a token. A random token of this length cannot be guessed.
	MinTokenLength = 20
)

// Pending reports whether the named request exists in the working directory dir.
func Pending(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// Done removes a request, so that it is not applied again at the next start.
func Done(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove request file %s: %w; remove it manually and restart the job", name, err)
	}
	return nil
}
