package storage

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// Format holds the parameters that kafka-storage.sh needs to format a machine's empty directories. In KRaft
// mode, Kafka starts only on formatted directories.
type Format struct {
	// User is the owner of the files. Tool is the path of kafka-storage.sh in the declared release, and TempDir
	// is where it unpacks native libraries.
	User, Tool, TempDir string
	// InUse is the path of kafka-storage.sh in the release that the machine currently runs.
	InUse string
	// Java holds JVM options that speed up the tool's startup.
	Java string
	// Properties is the desired content of server.properties.
	Properties string
	// Voter identifies the node's controller as "ID@HOST:PORT", and is empty for a broker-only node. Listener is
	// the name of the controller listener.
	Voter, Listener string
	// StaticQuorum is true if the properties list all voters; see [kafka.VotersKey].
	StaticQuorum bool
	// FirstUser is the SCRAM credential that a new cluster is formatted with; see [kafka.Spec.FirstUser].
	FirstUser string
}

// Formats returns the format parameters of each broker, by machine name. It returns nil unless the cluster runs
// in combined mode. The spec must be valid.
func Formats(s kafka.Spec) map[string]Format {
	s = s.WithDefaults()
	if s.Phase() != kafka.InKRaft {
		return nil
	}
	return BrokerFormats(s)
}

// BrokerFormats is like [Formats] for any KRaft cluster. The spec's defaults must have been applied.
func BrokerFormats(s kafka.Spec) map[string]Format {
	all := map[string]Format{}
	for _, b := range s.Brokers {
		f := NewFormat(s, s.ServerProperties(b).String())
		if f.StaticQuorum = s.StaticQuorum(); s.BrokerNode(b).IsController() {
			f.Voter = fmt.Sprintf("%d@%s", b.ID, address.WithPort(b.Address, s.ControllerPort))
		}
		all[b.Machine] = f
	}
	return all
}

const storageTool = "/bin/kafka-storage.sh"

// NewFormat returns the parameters for formatting the directories named in the given properties.
func NewFormat(s kafka.Spec, properties string) Format {
	return Format{
		User: s.Layout.User, Tool: s.Release.Dir() + storageTool, InUse: s.Release.Link() + storageTool, TempDir: s.Layout.TempDir,
		Java: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1" + s.ArchiveOption(), Properties: properties, Listener: s.ControllerListener().Name,
		FirstUser: s.FirstUser(),
	}
}

// The kafka-storage.sh options that give a controller the initial voters of a new cluster, or make it replicate them.
const (
	initialControllers   = "--initial-controllers"
	noInitialControllers = "--no-initial-controllers"
)

// accepted returns the options that apply to the node. A broker-only node takes no initial controllers.
func (f Format) accepted(options []string) []string {
	if f.Voter != "" {
		return options
	}
	options = slices.DeleteFunc(slices.Clone(options), func(o string) bool { return o == noInitialControllers })
	if i := slices.Index(options, initialControllers); i >= 0 {
		options = slices.Delete(options, i, i+2)
	}
	return options
}

// Endpoint returns the host and port of the node's controller.
func (f Format) Endpoint() (host string, port uint16, err error) {
	_, at, _ := strings.Cut(f.Voter, "@")
	host, text, err := net.SplitHostPort(at)
	if err != nil {
		return "", 0, err
	}
	n, err := strconv.ParseUint(text, 10, 16)
	return host, uint16(n), err
}

// formatScript formats only unformatted directories: --ignore-formatted skips those of the same cluster, and
// one from another cluster is an error. The tool's output is printed only on failure.
//
// The tool runs on scratch directories whose files are then copied into place, because the real ones may be
// inside a home directory that only its owner can enter. The systemd unit still has access to them.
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
    find -H "$d" -maxdepth 2 -newer "$own/properties" -exec "${weir_sync:-sync}" -- {} +
    mv -- "$d/meta.properties.new" "$d/meta.properties"
  fi
  n=$((n + 1))
done
`

const (
	// scratchScript creates the tool's scratch directory, $own.
	scratchScript = `set -euf
export LC_ALL=C PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
user=%[1]s
export WEIR_TMPDIR=%[2]s KAFKA_JVM_PERFORMANCE_OPTS=%[7]s
own=$(mktemp -d "$WEIR_TMPDIR/format.XXXXXX")
trap 'rm -rf -- "$own"' EXIT
`
	// storageScript formats the directories in $dirs.
	storageScript = `printf '%%s\nlog.dirs=%%s\n' %[4]s "$dirs" >"$own/properties"
chown -R "$user:" "$own"
cd /
said=$(setpriv --reuid="$user" --regid="$user" --init-groups -- %[5]s format --ignore-formatted --config "$own/properties" %[6]s 2>&1) || { printf '%%s\n' "$said" >&2; exit 1; }
`
)

// Format formats the empty directories for the given cluster, passing options to kafka-storage.sh. The cluster
// ID is joined to its flag with "=", because an ID generated in ZooKeeper mode may start with a dash.
func (d Disk) Format(ctx context.Context, f Format, cluster string, options ...string) error {
	text := fmt.Sprintf(formatScript, remote.Quote(f.User), remote.Quote(f.TempDir), remote.QuoteAll(d.Dirs()...), remote.Quote(f.Properties),
		remote.Quote(f.Tool), remote.QuoteAll(append([]string{"--cluster-id=" + cluster}, options...)...), remote.Quote(f.Java))
	_, err := d.Machine.Run(ctx, remote.Script{Step: "format the data directories", Text: text, Root: true})
	return err
}

// A formatted directory contains bootstrap metadata: the initial feature levels of a new cluster. A node that
// joins an existing cluster does not need them, but Kafka reads them on every start and exits if it does not
// recognize the metadata.version.

// bootstrapFiles lists the bootstrap metadata file before Kafka 4.4, and the one since.
const bootstrapFiles = "bootstrap.checkpoint __cluster_metadata-0/00000000000000000000-0000000000.checkpoint"

// bootstrapLevel returns the metadata.version in a base64-encoded bootstrap metadata file, or 0 if there is
// none. In a feature level record, the level directly follows the feature name.
func bootstrapLevel(file string) int16 {
	content, err := base64.StdEncoding.DecodeString(file)
	_, level, found := bytes.Cut(content, []byte(kafka.MetadataVersion))
	if err != nil || !found || len(level) < 2 {
		return 0
	}
	return int16(binary.BigEndian.Uint16(level))
}

// bootstrapScript replaces a directory's bootstrap metadata with that of a scratch directory formatted by the
// active release. It is safe while the server is running. It deletes any bootstrap file that this release does
// not write, because that file comes from a later release and would prevent startup.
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
	inUse := `"$(cat -- ` + remote.Quote(d.Config) + `)"` // use the current file, because the active release may reject the desired settings
	text := fmt.Sprintf(bootstrapScript, remote.Quote(f.User), remote.Quote(f.TempDir), remote.Quote(d.Dir), inUse,
		remote.Quote(f.InUse), remote.QuoteAll(append([]string{"--cluster-id=" + cluster}, options...)...), remote.Quote(f.Java))
	_, err := d.Machine.Run(ctx, remote.Script{Step: "replace the bootstrap metadata", Text: text, Root: true})
	return err
}
