// Package replicated stores a small JSON record on each of a cluster's machines, so that any workstation can resume a procedure.
//
// Every reachable machine gets a copy, and the newest copy is valid. A finished procedure therefore writes an empty record,
// which supersedes the copy on a machine that was down.
//
// This package is not part of weir's public API.
package replicated

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"io"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

//go:embed record.sh
var script string

const (
	// maxBytes limits a record.
	maxBytes = 1 << 20
	// requestTimeout limits reading or writing the copies. It allows for an SSH handshake with a busy machine.
	requestTimeout = 10 * time.Second
)

// Run runs a script on the named machine.
type Run func(ctx context.Context, machine string, s remote.Script) (remote.Result, error)

// File is a record of type T.
type File[T any] struct {
	// Name is the file's base name. Subject completes "the record of" in messages.
	Name, Subject string
	Machines      []string
	Run           Run
}

// Read returns each machine's copy, or the zero value if it is missing, invalid or unreachable. The caller must validate the contents.
func (f File[T]) Read(ctx context.Context) []T {
	ctx, cancel := timeout.Limit(ctx, requestTimeout)
	defer cancel()
	return parallel.Map(f.Machines, func(machine string) (none T) {
		var record T
		result, err := f.Run(ctx, machine, f.script("read", nil))
		if err != nil || json.Unmarshal(result.Stdout, &record) != nil {
			return none
		}
		return record
	})
}

// Write returns the machines that have stored the record, or an error if none has.
func (f File[T]) Write(ctx context.Context, record T) (stored []string, err error) {
	ctx, cancel := timeout.Limit(ctx, requestTimeout)
	defer cancel()
	text, err := json.Marshal(record)
	if err != nil {
		return nil, err
	}
	_, errs := parallel.Try(f.Machines, func(machine string) (remote.Result, error) {
		return f.Run(ctx, machine, f.script("write", bytes.NewReader(text)))
	})
	for i, machine := range f.Machines {
		if errs[i] == nil {
			stored = append(stored, machine)
		}
	}
	if len(stored) == 0 {
		return nil, cmp.Or(errs...)
	}
	return stored, nil
}

func (f File[T]) script(action string, stdin io.Reader) remote.Script {
	return remote.Script{
		Step: action + " the record of " + f.Subject, Root: true, Limit: maxBytes, Stdin: stdin,
		Text: "action=" + action + "\nfile=" + remote.Quote("/var/lib/weir/"+f.Name) + "\n" + script,
	}
}

// After returns the time for a record that supersedes one from previous, even if the workstations' clocks differ.
func After(previous, now time.Time) time.Time {
	if next := previous.Add(time.Millisecond); next.After(now) {
		return next
	}
	return now
}
