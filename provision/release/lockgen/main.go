// Lockgen generates a lock file by resolving the transitive dependencies of Maven coordinates and locking every
// JAR.
//
//	lockgen -name kafka -version 3.9.2 -o kafka-3.9.2.yaml org.apache.kafka:kafka_2.13:3.9.2 ...
//
// Run it with `go generate ./provision/...` and review the diff, because all later downloads are verified
// against the lock file.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"weir/provision/release"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "lockgen:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("lockgen", flag.ContinueOnError)
	name := flags.String("name", "", "release `name`")
	version := flags.String("version", "", "release `version`")
	dir := flags.String("dir", "libs", "`directory` for the JARs within the release")
	output := flags.String("o", "", "lock `file` to write")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *output == "" || flags.NArg() == 0 {
		return errors.New("expected -o FILE and at least one group:artifact:version")
	}
	cache, err := release.DefaultDir()
	if err != nil {
		return err
	}
	store := release.Store{Dir: cache}
	lock, err := store.LockMaven(ctx, *name, *version, *dir, flags.Args()...)
	if err != nil {
		return err
	}
	data, err := lock.Encode()
	if err != nil {
		return err
	}
	head := "# Written by lockgen from " + strings.Join(flags.Args(), ", ") + ": go generate ./provision/...\n"
	return os.WriteFile(*output, append([]byte(head), data...), 0o644)
}
