// Generate builds Kafka releases into weir. For each version, it writes the lock file if it is missing, and derives the
// settings and feature levels of the series from the release's own classes. It needs Maven and a JDK.
//
//	go run -C provision/kafka ./generate 4.4.1
//
// Without arguments, it rewrites the tables of all series. It never rewrites a lock file, because any change to one
// restarts the brokers that run the release.
//
// The lock files are in provision/release/locks, and the tables in provision/kafka/configdef. Users can install any patch
// release of a supported series without a built-in lock file.
//
// # Adding a series
//
//  1. Read the notable changes in Kafka's upgrade guide. Add the series to provision/kafka/versions.go, with a Feature for each
//     difference that weir depends on, and update Newest.
//  2. Run this command for its newest release, and compare the new table with the previous one. Classify its new settings in
//     provision/kafka/configdef, whose tests list them.
//  3. Add the series to MirrorCoordinates in provision/connect/release.go. Run `go generate ./provision/connect` and
//     `go test -tags soak ./provision/connect/workerplugin`.
//  4. Add the release to the TestVersions_*_Soak tests in testenv/e2e, and run them. They start it, upgrade to it, and check
//     its feature levels and tool classes. A series inherits QuorumRecovery, so also run the suite procedures and
//     TestSoakQuorumRecovery_* against it.
//  5. Regenerate docs/reference.
//
// If an operation needs a certain version or feature level, list it in provision/kafka/operations.go. Call its Check and
// CheckLevels methods before anything stops.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"strings"

	"weir/provision/kafka"
	"weir/provision/release"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, names []string) error {
	if len(names) == 0 {
		for _, v := range kafka.AllSeries() {
			if v.Runs(kafka.KRaft) { // the table of Kafka 0.8 is maintained manually
				names = append(names, v.Name)
			}
		}
	}
	cache, err := release.DefaultDir()
	if err != nil {
		return err
	}
	store := &release.Store{Dir: cache, Progress: func(p release.Progress) { fmt.Println(p) }}
	for _, name := range names {
		v, ok := kafka.LookUp(name)
		if !ok {
			return fmt.Errorf("add the series of %s to versions.go first", name)
		}
		lock, err := lockOf(ctx, store, v.Coordinates())
		if err == nil {
			err = writeTable(ctx, store, lock, "configdef/"+v.Series+".tsv")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lockOf returns a release's built-in lock, and creates it if necessary.
func lockOf(ctx context.Context, store *release.Store, c release.Coordinates) (release.Lock, error) {
	file := "../release/" + c.File()
	if data, err := os.ReadFile(file); !errors.Is(err, fs.ErrNotExist) {
		if err != nil {
			return release.Lock{}, err
		}
		return release.Parse(file, data)
	}
	lock, err := store.LockMaven(ctx, c.Name, c.Version, c.Dir, c.Roots...)
	if err != nil {
		return release.Lock{}, err
	}
	data, err := lock.Encode()
	if err != nil {
		return release.Lock{}, err
	}
	return lock, os.WriteFile(file, fmt.Appendf(nil, "# Written by provision/kafka/generate from %s\n%s", strings.Join(c.Roots, ", "), data), 0o644)
}

// writeTable runs Definitions.java with the release's jars, and writes its output to file.
func writeTable(ctx context.Context, store *release.Store, lock release.Lock, file string) error {
	dir, err := store.Link(ctx, lock)
	if err != nil {
		return err
	}
	java := exec.CommandContext(ctx, "java", "-XX:TieredStopAtLevel=1", "-cp", dir+"/libs/*", "generate/Definitions.java")
	java.Stderr = os.Stderr
	table, err := java.Output()
	if err != nil {
		return fmt.Errorf("describe %s: %w", lock, err)
	}
	return os.WriteFile(file, fmt.Appendf(nil, "release\t%s\n%s", lock.Version, table), 0o644)
}
