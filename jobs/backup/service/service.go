// Package service runs a backup's writer until it is stopped, and reports its health.
//
// This package is not part of weir's public API.
package service

import (
	"context"
	"io"
	"log/slog"
	"math/rand/v2"
	"runtime/debug"
	"time"

	"weir/jobs/backup/client"
	"weir/jobs/backup/store"
	"weir/jobs/backup/writer"
	"weir/jobs/internal/program"
	"weir/jobs/kafkaclient"
)

const (
	// bufferBytes is the usual size of a busy topic's segments. About five times as much memory is in use.
	bufferBytes = 16 << 20
	// memoryLimit makes the garbage collector keep the process below 256 MB.
	memoryLimit = 192 << 20
	// retryPause follows a failure of the destination.
	retryPause = 5 * time.Second
	// stopTimeout limits the last checkpoint. It is below systemd's timeout for the unit.
	stopTimeout = 30 * time.Second
)

// Main runs the program until ctx is canceled and returns its exit code.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var s settings
	flags := program.NewFlags("weir-backup", stderr)
	if code, done := flags.Read(args, stdout, s.flags(flags)); done {
		return code
	}
	debug.SetMemoryLimit(memoryLimit)
	log := program.Logger(stderr)
	log.Info("starting", "version", program.Version(), "topics", s.topics, "to", s.to)
	if err := run(ctx, s, log); err != nil {
		log.Error("stopped", "error", err)
		return program.ExitError
	}
	return program.ExitOK
}

func run(ctx context.Context, s settings, log *slog.Logger) error {
	destination, err := s.store()
	if err != nil {
		return err
	}
	keys, err := store.LoadKeys(s.keyIDs, credential)
	if err != nil {
		return err
	}
	config := kafkaclient.Config("weir-backup", kafkaclient.Version{})
	if err := kafkaclient.ConfigureAuth(config); err != nil {
		return err
	}
	pool := client.NewPool(config)
	defer pool.Close()
	h := newHealth(log)
	server, err := h.serve(s)
	if err != nil {
		return err
	}
	defer server.Close()
	started := time.Now()
	o := writer.Options{
		Client: client.New(pool, s.brokers), Machine: s.machine, Patterns: s.topics, Exclude: s.exclude, Interval: s.interval, Keep: s.keep,
		BufferBytes: bufferBytes, Now: time.Now, Rand: rand.New(rand.NewPCG(rand.Uint64(), 0)), Log: log,
		Steady: &writer.SteadyClock{Uptime: func() time.Duration { return time.Since(started) }},
	}
	for ; ctx.Err() == nil; sleep(ctx, retryPause) {
		o.Store = store.Encrypt(destination, keys...) // each writer checks the wrapped keys again
		if err := write(ctx, o, h); err != nil {
			h.fail(withKeyAdvice(err))
		}
	}
	return nil
}

// write runs one writer until it fails or stop is canceled.
func write(stop context.Context, o writer.Options, h *health) error {
	w, err := writer.Open(stop, o)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(stop))
	defer cancel()
	defer context.AfterFunc(stop, func() { time.AfterFunc(stopTimeout, cancel) })()
	for failures := 0; stop.Err() == nil; {
		due := time.Now().Add(o.Interval)
		if err := w.Checkpoint(ctx); err != nil {
			return err
		}
		h.checkSuspects(ctx, w)
		status := w.Status()
		if failures++; status.Problem == nil {
			failures = 0
		} else if early := retryPause * time.Duration(failures); early < time.Until(due) { // such as a leader election
			due = time.Now().Add(early)
		}
		for h.update(status); stop.Err() == nil && time.Now().Before(due); {
			pause, err := w.Copy(ctx)
			if err != nil {
				return err
			}
			sleep(stop, pause)
		}
	}
	return w.Close(ctx)
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
