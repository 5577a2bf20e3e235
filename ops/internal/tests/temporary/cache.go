package temporary

import (
	"context"
	"path/filepath"

	"weir/provision/kafka"
	"weir/provision/release"
)

// classArchive returns the file name of a version's class data sharing archive, or "" if weir builds none.
func classArchive(version string) string {
	if version != kafka.DefaultVersion && version != kafka.Newest {
		return ""
	}
	return "kafka-" + version + ".jsa"
}

// fetchKafka downloads a version unless it is cached. The provider would do that without reporting progress.
func fetchKafka(ctx context.Context, version string, say func(string)) (release.Pack, error) {
	jars, err := kafka.Release(version)
	if err != nil {
		return release.Pack{}, err
	}
	dir, err := release.DefaultDir()
	if err != nil {
		return release.Pack{}, err
	}
	store := release.Store{Dir: dir, Sources: release.DefaultSources(), Progress: func(p release.Progress) { say("Kafka " + version + ": " + p.String()) }}
	return store.Pack(ctx, jars)
}

// loadCache gives the machines Kafka and its class archive.
func (s slot) loadCache(ctx context.Context, version string, pack release.Pack) error {
	if err := s.lease.CopyIn(ctx, filepath.Base(pack.Path)); err != nil || classArchive(version) == "" {
		return err
	}
	return s.lease.CopyIn(ctx, classArchive(version))
}

// saveCache waits for a class archive that a machine is building, because a test may end or kill that machine immediately.
func (s slot) saveCache(ctx context.Context, version string, say func(string)) {
	if classArchive(version) == "" {
		return
	}
	waiting := func() { say("building the Java class archive, which speeds up later starts") }
	if err := s.lease.CopyOut(ctx, classArchive(version), waiting); err != nil && ctx.Err() == nil {
		say("cannot cache the Java class archive: " + err.Error())
	}
}
