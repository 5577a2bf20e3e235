package storage

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

//go:embed strays.sh
var strayFunctions string

// strayDir matches the name of a stray directory. Kafka truncates a long topic name in it.
var strayDir = regexp.MustCompile(`^[A-Za-z0-9._-]+-([0-9]+)\.[0-9a-f]{32}-stray$`)

// Stray is a replica that a broker has set aside, and never reads or deletes. A broker does that at startup, or during a migration
// to KRaft, if the replica has no topic id or the metadata does not assign it to that broker (LogManager.loadLog). The cause is
// usually a deletion or a reassignment while the broker was down. After a loss of metadata, it can be the only copy.
type Stray struct {
	// Dir is the log directory, and Name the directory in it. Bytes is as in [Replica].
	Dir, Name string
	Bytes     int64

	// The other fields are set by [Disk.DescribeStrays]. TopicID is zero if it is unknown.
	TopicID   [16]byte
	Partition int32
	// TopicDeleted is true if the broker's metadata log records the deletion of that topic id.
	TopicDeleted bool
	// Epoch is the leader epoch of the last batch, and End the offset after it. End is 0 if they are unknown.
	Epoch int32
	End   int64
}

// Path returns the path of the directory.
func (s Stray) Path() string { return s.Dir + "/" + s.Name }

// Obsolete reports whether the directory has no records, or belongs to a deleted topic.
func (s Stray) Obsolete() bool { return s.Bytes == 0 || s.TopicDeleted }

// Strays is a list of stray directories.
type Strays []Stray

// BytesIn returns the size of the directories that are in one of the log directories.
func (all Strays) BytesIn(dirs []string) (bytes int64) {
	for _, s := range all {
		if slices.Contains(dirs, s.Dir) {
			bytes += s.Bytes
		}
	}
	return bytes
}

// String returns their number and size, such as "4 stray directories (96 MiB)".
func (all Strays) String() string {
	var bytes int64
	for _, s := range all {
		bytes += s.Bytes
	}
	return fmt.Sprintf("%s (%s)", phrase.Count(len(all), "stray directory", "stray directories"), phrase.Bytes(bytes))
}

// Strays returns the stray directories, sorted by path. It needs no running broker.
func (d Disk) Strays(ctx context.Context) (all Strays, _ error) {
	dirs, err := d.measure(ctx)
	for _, r := range dirs {
		if strayDir.MatchString(r.Name) {
			all = append(all, Stray{Dir: r.Dir, Name: r.Name, Bytes: r.Bytes})
		}
	}
	return all, err
}

// DescribeStrays is like [Disk.Strays], and also reads the facts that show whether each directory is still needed.
func (d Disk) DescribeStrays(ctx context.Context) (Strays, error) {
	all, err := d.Strays(ctx)
	if len(all) == 0 {
		return nil, err
	}
	const step = "inspect the stray directories"
	text := segmentFunctions + strayFunctions + "topic_deletions " + remote.QuoteAll(d.Dirs()...) + "\n"
	for _, s := range all {
		text += "describe_stray " + remote.Quote(s.Path()) + "\n"
	}
	res, err := d.Machine.Run(ctx, remote.Script{Step: step, Text: text, Root: true, Limit: 8 * maxListingBytes})
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(res.Stdout), "\n")
	deletions, err := base64.StdEncoding.DecodeString(lines[0])
	if err != nil || len(lines) != len(all)+2 {
		return nil, fmt.Errorf("machine %s: %s: invalid output %.80q", d.Machine.Machine(), step, res.Stdout)
	}
	for i := range all {
		all[i].parse(lines[i+1], deletions)
	}
	return all, nil
}

// removeTopicRecord starts the value of that record: its length of 20 as a varint, the frame version, the type and its version.
const removeTopicRecord = "\x28\x01\x09\x00"

// parse reads a line of describe_stray. A fact that is invalid stays unknown.
func (s *Stray) parse(line string, deletions []byte) {
	text, last, _ := strings.Cut(line, " ")
	_, numberErr := fmt.Sscanf(strayDir.FindStringSubmatch(s.Name)[1], "%d", &s.Partition)
	if id, err := adminapi.ParseDirectoryID(text); err == nil && numberErr == nil {
		s.TopicID, s.TopicDeleted = id, bytes.Contains(deletions, append([]byte(removeTopicRecord), id[:]...))
	}
	if header, err := hex.DecodeString(last); err == nil && len(header) == 43 && header[16] == 2 {
		s.Epoch = int32(binary.BigEndian.Uint32(header[12:]))
		s.End = max(0, int64(binary.BigEndian.Uint64(header))+int64(binary.BigEndian.Uint32(header[23:]))+1)
	}
}

// DeleteStrays deletes stray directories. The caller must have checked that they are not the only copy, and that the broker is
// either stopped or has finished starting.
func (d Disk) DeleteStrays(ctx context.Context, all Strays) error {
	if len(all) == 0 {
		return nil
	}
	text := "set -eu\n" + segmentFunctions + strayFunctions
	for _, s := range all {
		text += "delete_strays " + remote.Quote(s.Path()) + "\n"
	}
	_, err := d.Machine.Run(ctx, remote.Script{Step: "delete the stray directories", Text: text, Root: true})
	return err
}

// OfCanary reports whether the directory belongs to a canary topic; see [Disk.DeleteCanaryStrays].
func (s Stray) OfCanary() bool { return strings.HasPrefix(s.Name, cluster.ReceiptPrefix) }

// DeleteCanaryStrays deletes the replicas of canary topics that were deleted while the broker was down. It needs only the machine and
// the properties file. The broker must have finished starting.
func (d Disk) DeleteCanaryStrays(ctx context.Context) error {
	text := segmentFunctions + strayFunctions + fmt.Sprintf(dirsInUse+"\ndelete_strays_of %s \"$now\"\n", remote.Quote(d.Config), remote.Quote(cluster.ReceiptPrefix))
	_, err := d.Machine.Run(ctx, remote.Script{Step: "delete the canary's stray directories", Text: text, Root: true})
	return err
}
