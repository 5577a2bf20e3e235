package storage

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"net"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// Format has what kafka-storage.sh needs to format a machine's empty directories. In KRaft mode, Kafka
// starts only on formatted ones.
type Format struct {
	// User owns the files, Tool is the kafka-storage.sh of the declared release, and TempDir the
	// directory in which it unpacks libraries.
	User, Tool, TempDir string
	// InUse is the same program of the release that the machine runs until then.
	InUse string
	// Java are options with which the tool starts quickly.
	Java string
	// Properties is server.properties as it will be.
	Properties string
	// Voter has the address of its controller: "ID@HOST:PORT". Listener is the name of the
	// listener there.
	Voter, Listener string
	// StaticQuorum says that the properties name all voters: see [kafka.VotersKey].
	StaticQuorum bool
	// FirstUser is the user with whom a cluster begins: see [kafka.Spec.FirstUser].
	FirstUser string
}

// Formats returns the format of each broker's machine, by name; nil where a cluster has ZooKeeper. The spec must be valid.
func Formats(s kafka.Spec) map[string]Format {
	s = s.WithDefaults()
	if s.Phase() != kafka.InKRaft {
		return nil
	}
	all := map[string]Format{}
	for _, b := range s.Brokers {
		f := NewFormat(s, s.ServerProperties(b).String())
		f.Voter, f.StaticQuorum = fmt.Sprintf("%d@%s", b.ID, address.WithPort(b.Address, s.ControllerPort)), s.StaticQuorum()
		all[b.Machine] = f
	}
	return all
}

const storageTool = "/bin/kafka-storage.sh"

// NewFormat returns the format of the directories in these properties.
func NewFormat(s kafka.Spec, properties string) Format {
	return Format{
		User: s.Layout.User, Tool: s.Release.Dir() + storageTool, InUse: s.Release.Link() + storageTool, TempDir: s.Layout.TempDir,
		Java: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1" + s.ArchiveOption(), Properties: properties, Listener: s.ControllerListener().Name,
		FirstUser: s.FirstUser(),
	}
}

// Endpoint returns the address of its controller.
func (f Format) Endpoint() (host string, port uint16, err error) {
	_, at, _ := strings.Cut(f.Voter, "@")
	host, text, err := net.SplitHostPort(at)
	if err != nil {
		return "", 0, err
	}
	n, err := strconv.ParseUint(text, 10, 16)
	return host, uint16(n), err
}

// formatScript formats only what is not: --ignore-formatted passes over directories of the
// same cluster, and those of another one end it. What the tool says is shown where it fails.
//
// It works on directories of its own, from which the files are copied: those for the data may
// lie in a home that only its owner may enter. The unit is shown them all the same.
const formatScript = scratchScript + `dirs=
n=0
for d in %[3]s; do
  mkdir "$own/$n"
  if [ -f "$d/meta.properties" ]; then cp -- "$d/meta.properties" "$own/$n/"; fi
  dirs="$dirs${dirs:+,}$own/$n" n=$((n + 1))
done
` + storageScript + `n=0
for d in %[3]s; do
  if [ ! -f "$d/meta.properties" ]; then # which comes last: it says that the others are there
    mv -- "$own/$n/meta.properties" "$own/last"
    find "$own/$n" -mindepth 1 -maxdepth 1 -exec cp -a -t "$d" -- {} +
    cp -a -- "$own/last" "$d/meta.properties.new"
    find -H "$d" -maxdepth 2 -newer "$own/properties" -exec sync -- {} +
    mv -- "$d/meta.properties.new" "$d/meta.properties"
  fi
  n=$((n + 1))
done
`

const (
	// scratchScript makes a directory for the tool to work in, own.
	scratchScript = `set -euf
export LC_ALL=C PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
user=%[1]s
export WEIR_TMPDIR=%[2]s KAFKA_JVM_PERFORMANCE_OPTS=%[7]s
own=$(mktemp -d "$WEIR_TMPDIR/format.XXXXXX")
trap 'rm -rf -- "$own"' EXIT
`
	// storageScript formats the directories in dirs.
	storageScript = `printf '%%s\nlog.dirs=%%s\n' %[4]s "$dirs" >"$own/properties"
chown -R "$user:" "$own"
cd /
said=$(setpriv --reuid="$user" --regid="$user" --init-groups -- %[5]s format --ignore-formatted --config "$own/properties" %[6]s 2>&1) || { printf '%%s\n' "$said" >&2; exit 1; }
`
)

// Format makes an empty directory a node's; how says what it begins with. An id that Kafka
// gave to a cluster of ZooKeeper may begin with a dash.
func (d Disk) Format(ctx context.Context, f Format, cluster string, options ...string) error {
	text := fmt.Sprintf(formatScript, remote.Quote(f.User), remote.Quote(f.TempDir), remote.QuoteAll(d.Dirs()...), remote.Quote(f.Properties),
		remote.Quote(f.Tool), remote.QuoteAll(append([]string{"--cluster-id=" + cluster}, options...)...), remote.Quote(f.Java))
	_, err := d.Machine.Run(ctx, remote.Script{Step: "format the broker's directory", Text: text, Root: true})
	return err
}

// A formatted directory has bootstrap metadata: the feature levels of a cluster that begins with
// it. A node that joins a cluster has no use for them, but Kafka reads them at each start, and
// ends where it does not know the metadata.version.

// bootstrapFiles names the files with bootstrap metadata: before Kafka 4.4, and since.
const bootstrapFiles = "bootstrap.checkpoint __cluster_metadata-0/00000000000000000000-0000000000.checkpoint"

// bootstrapLevel returns the metadata.version in a file of bootstrap metadata, given as base64;
// 0 where it has none. The record of a level has it right after the feature's name.
func bootstrapLevel(file string) int16 {
	content, err := base64.StdEncoding.DecodeString(file)
	_, level, found := bytes.Cut(content, []byte(kafka.MetadataVersion))
	if err != nil || !found || len(level) < 2 {
		return 0
	}
	return int16(binary.BigEndian.Uint16(level))
}

// bootstrapScript replaces a directory's bootstrap metadata by that of another one, which the
// release in use formats: the server may run meanwhile. A file that this release does not write
// is from a later one, and its server does not start with it.
const bootstrapScript = scratchScript + `dirs=$own/0
mkdir "$dirs"
` + storageScript + `for f in ` + bootstrapFiles + `; do
  if [ ! -f %[3]s/"$f" ]; then continue; fi
  if [ ! -f "$dirs/$f" ]; then rm -- %[3]s/"$f"; continue; fi
  cp -a -- "$dirs/$f" %[3]s/"$f.new"
  sync -- %[3]s/"$f.new"
  mv -f -- %[3]s/"$f.new" %[3]s/"$f"
done
`

// replaceBootstrap replaces the directory's bootstrap metadata.
func (d Disk) replaceBootstrap(ctx context.Context, f Format, cluster string, options ...string) error {
	inUse := `"$(cat -- ` + remote.Quote(d.Config) + `)"` // the declared settings may not be those of the release in use
	text := fmt.Sprintf(bootstrapScript, remote.Quote(f.User), remote.Quote(f.TempDir), remote.Quote(d.Dir), inUse,
		remote.Quote(f.InUse), remote.QuoteAll(append([]string{"--cluster-id=" + cluster}, options...)...), remote.Quote(f.Java))
	_, err := d.Machine.Run(ctx, remote.Script{Step: "replace the bootstrap metadata", Text: text, Root: true})
	return err
}
