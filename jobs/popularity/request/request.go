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
	"strings"
	"time"
)

// Rebuild requests a single run with --rebuild. The name is unlikely to collide with a user's file, which
// matters because a manually started calculator can run in any directory.
const Rebuild = ".weir-popularity-rebuild"

// FromSnapshots requests a single run with --from-snapshots.
const FromSnapshots = ".weir-popularity-from-snapshots"

// KeepTotals requests a single run with --keep-totals. This file and Rebuild hold the value of --from.
const KeepTotals = ".weir-popularity-keep-totals"

// TakeOver requests a run with --take-over. An update that changes the job creates it,
// and it stays until the calculator counts.
const TakeOver = ".weir-popularity-take-over"

// Rebuilds returns the requests of ops job rebuild, which exclude each other.
func Rebuilds() []string { return []string{Rebuild, FromSnapshots, KeepTotals} }

// The values of --from, other than a time.
const (
	Earliest = "earliest"
	Latest   = "latest"
)

// ParseFrom converts a value of --from to the timestamp of a ListOffsets request. An empty value means Earliest.
func ParseFrom(from string) (int64, error) {
	const earliestTimestamp, latestTimestamp = -2, -1
	switch from {
	case Earliest, "":
		return earliestTimestamp, nil
	case Latest:
		return latestTimestamp, nil
	}
	at, err := time.Parse(time.RFC3339, from)
	if err != nil || at.UnixMilli() < 0 {
		return 0, fmt.Errorf("invalid --from %q: expected earliest, latest, or a time such as 2026-11-20T08:00:00Z", from)
	}
	return at.UnixMilli(), nil
}

// BreakPrefix starts the metadata of a committed offset whose partition has had a break. The time of the break
// follows, in seconds since the Unix epoch. Monitoring reads it, because it may not read records.
const BreakPrefix = "weir-break="

// The advice in the calculator's errors. ops recognizes RebuildCommand in the journal, including that of released versions.
const (
	RebuildCommand       = "`ops job rebuild NAME`"
	RebuildAdvice        = "recount the records still in the topic with " + RebuildCommand + " (or run once with --rebuild if the job is not managed by weir)"
	RestoreAdvice        = "restore it from a backup, or " + RebuildAdvice
	FromSnapshotsCommand = "`ops job rebuild NAME --from-snapshots`"
	DamageAdvice         = "replace it with the published totals with " + FromSnapshotsCommand + " (or run once with that flag), " + RestoreAdvice
	ChoiceAdvice         = "keep the totals with `ops job rebuild NAME --keep-totals --from earliest|latest|TIME`, " +
		"or start from zero with " + RebuildCommand + " (or run once with those flags, or with --rebuild)"
	FencedAdvice = "if it is the declared job, stop the other one, and run `ops job rebuild NAME --keep-totals` " +
		"(or run once with --take-over); otherwise remove it"
)

// StatePath is the endpoint of the metrics server that checks the state's files. It responds with StatusDamaged and the name of a
// file if the state would not survive a restart. Otherwise, each line after the first describes a recent break.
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

// Read returns the text of the named request in the working directory dir, and whether it exists.
func Read(dir, name string) (text string, pending bool) {
	content, err := os.ReadFile(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrPermission) { // an older ops creates an empty file with root's umask
		return "", Pending(dir, name)
	}
	return strings.TrimSpace(string(content)), err == nil
}

// Done removes a request, so that it is not applied again at the next start.
func Done(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove request file %s: %w; remove it manually and restart the job", name, err)
	}
	return nil
}
