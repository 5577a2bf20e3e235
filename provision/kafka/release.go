package kafka

import (
	"bytes"
	"context"
	"embed"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"weir/provision/release"
	"weir/provision/remote"
)

// ReleaseName is the name of Kafka's releases; they hold ZooKeeper too.
const ReleaseName = "kafka"

// programs are the start scripts and tools, and their log settings. bin/0.8
// holds the tools whose classes had other names then.
//
//go:embed bin config
var programs embed.FS

// Release returns the lock of a Kafka version: the jars by committed lock file,
// with bin/ and config/ of our own. ZooKeeper runs from the same release.
func Release(version string) (release.Lock, error) {
	once, _ := releases.LoadOrStore(version, sync.OnceValues(func() (release.Lock, error) {
		l, err := release.Named(ReleaseName, version)
		if err != nil {
			return release.Lock{}, err
		}
		return withPrograms(l)
	}))
	l, err := once.(func() (release.Lock, error))()
	l.Items = slices.Clone(l.Items) // they are the caller's
	return l, err
}

// releases are the locks by version: reading one takes some milliseconds, and two
// components run on the same.
var releases sync.Map

// ReleaseFrom returns the lock of Apache's own archive, "kafka_2.13-3.9.2.tgz",
// from a URL or a path on the controller, with bin/ and config/ of our own over
// those of the archive. See [release.FromArchive] for checksum.
func ReleaseFrom(version, from, checksum string) (release.Lock, error) {
	// Everything in the archive is below one directory.
	l, err := release.FromArchive(ReleaseName, version, from, checksum, 1)
	if err != nil {
		return release.Lock{}, err
	}
	return withPrograms(l)
}

// moved has the start scripts of Kafka 3 say what 4 wants: other classes of tools, and
// Log4j 2. Scripts of their own would be the same texts once more.
var kafka4Replacer = strings.NewReplacer(
	"kafka.admin.AclCommand", "org.apache.kafka.tools.AclCommand",
	"kafka.admin.ConfigCommand", "org.apache.kafka.tools.ConfigCommand",
	"kafka.admin.BrokerApiVersionsCommand", "org.apache.kafka.tools.BrokerApiVersionsCommand",
	"kafka.tools.ConsoleProducer", "org.apache.kafka.tools.ConsoleProducer",
	"kafka.tools.DumpLogSegments", "org.apache.kafka.tools.DumpLogSegments",
	"-Dlog4j.configuration=file:", "-Dlog4j2.configurationFile=",
	"log4j.properties", "log4j2.properties",
	"Kafka 3", "Kafka 4",
)

// programsOf returns weir's own files in a version's release, by patterns, and the edit to
// make in them.
func programsOf(version string) (patterns []string, edit func(string) string) {
	v, known := LookUp(version)
	switch {
	case known && !v.Features.Has(BrokerClients):
		patterns = []string{"bin/lib.sh", "bin/kafka-run-class.sh", "bin/*-server-*.sh", "bin/0.8/*.sh", "config/*.properties"}
	case known && v.Features.Has(MovedTools):
		return []string{"bin/lib.sh", "bin/kafka-*.sh", "config/4/*.properties"}, kafka4Replacer.Replace
	default:
		patterns = []string{"bin/*.sh", "config/*.properties"}
	}
	return patterns, func(text string) string { return text }
}

func withPrograms(l release.Lock) (release.Lock, error) {
	patterns, edit := programsOf(l.Version)
	var items []release.Item
	for _, pattern := range patterns {
		files, err := fs.Glob(programs, pattern)
		if err != nil {
			return release.Lock{}, err
		}
		for _, f := range files {
			text, err := programs.ReadFile(f)
			if err != nil {
				return release.Lock{}, err
			}
			dir, _, _ := strings.Cut(f, "/")
			items = append(items, release.Item{
				Place: dir + "/" + path.Base(f), Text: edit(string(text)),
				// What starts with #! is a program; lib.sh is read by them.
				Executable: strings.HasPrefix(string(text), "#!"),
			})
		}
	}
	l = l.With(items...)
	if err := l.Validate(); err != nil {
		return release.Lock{}, fmt.Errorf("release %s: %w", l, err)
	}
	return l, nil
}

// classLists are the classes that the servers of a version load while they start. To make one
// anew, have -XX:DumpLoadedClassList=FILE among the options of each server that the version
// has: a broker and a controller in each mode, and while a cluster is migrated, and a member of
// an ensemble. Write the lines of all files, without comments and ids, each once, to
// classes/VERSION.gz.
//
//go:embed classes/*.gz
var classLists embed.FS

// archivePattern matches the option that names a file with classes as Java needs them: it maps them, and need not
// read and check them.
var archivePattern = regexp.MustCompile(`(?:^|\s)-XX:SharedArchiveFile=(/\S+)`)

// ArchiveOption returns that option, after a space; "" where the brokers have none.
func (s Spec) ArchiveOption() string { return archivePattern.FindString(" " + s.JVMOptions) }

// archiveScript has the archive made where it is missing, or does not fit: Java would not use it.
// Java needs up to twenty seconds for that. systemd runs it in the background, at low priority. Machines may share the directory: one makes it.
const archiveScript = `set -u
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
archive=%s
dir=${archive%%/*}
libs=$(readlink -f %s)/libs
if java -Xshare:on -XX:SharedArchiveFile="$archive" -cp "$libs/*" -version >/dev/null 2>&1 || ! mkdir -p "$dir"; then exit 0; fi
new=$(mktemp -d "$dir/.new.XXXXXX") && gzip -dc >"$new/classes" || exit 1
cat >"$new/make" <<'END'
new=$1 archive=$2 libs=$3
trap 'exit 1' TERM
trap 'rm -rf "$new"' EXIT
exec 9<"${archive%%/*}"
flock -n 9 || exit 0
for left in "${archive%%/*}"/.new.*; do [ "$left" = "$new" ] || rm -rf "$left"; done
java -Xshare:dump -XX:SharedClassListFile="$new/classes" -XX:SharedArchiveFile="$new/archive" \
  -XX:+UseSerialGC -Xmx256m -cp "$libs/*" >"$new/said" 2>&1 9<&- || { tail -n 3 "$new/said" >&2; exit 1; }
chmod 644 "$new/archive" && mv -f "$new/archive" "$archive"
END
systemd-run --quiet --collect --description="Archive of Kafka's Java classes" --property=Nice=19 --property=RuntimeMaxSec=15min \
  /bin/sh "$new/make" "$new" "$archive" "$libs" 2>/dev/null || /bin/sh "$new/make" "$new" "$archive" "$libs"
`

// KeepClasses has the archive of classes made that the servers' Java options name, on a machine
// that has none. A server that starts once it is there takes half the time.
func (s Spec) KeepClasses(ctx context.Context, m remote.Runner) error {
	named := archivePattern.FindStringSubmatch(s.JVMOptions)
	list, err := classLists.ReadFile("classes/" + s.Version + ".gz")
	if named == nil || err != nil { // no option, or a version without a list
		return nil
	}
	text := fmt.Sprintf(archiveScript, remote.Quote(named[1]), remote.Quote(s.Release.Link()))
	_, err = m.Run(ctx, remote.Script{Step: "make an archive of Java classes", Text: text, Root: true, Stdin: bytes.NewReader(list)})
	return err
}
