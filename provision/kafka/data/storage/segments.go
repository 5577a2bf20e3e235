package storage

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/binary"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/remote"
)

//go:embed segments.sh
var segmentFunctions string

// minShortening is the number of bytes for which it is worth copying the rest of a segment.
const minShortening = 1 << 20

// Cut is the point in a replica's log before which the records are deleted.
type Cut struct {
	Replica
	// First is the base offset of the oldest segment, and Offset is the first offset that is kept.
	First, Offset int64
	// Time is the timestamp of the first batch that is kept, or zero if it is unknown.
	Time time.Time
	// Older is the size of the segments that are deleted entirely.
	Older int64
	// Marked is the size of the segments that were marked for deletion before. [Replica.Bytes] excludes them.
	Marked int64
	// Position is the number of bytes that the oldest remaining segment loses. If it is not 0, Copied is the size of the rest,
	// for which the disk needs room.
	Position, Copied int64

	segment segment
}

// Freed returns the number of bytes that the cut deletes.
func (c Cut) Freed() int64 { return c.Older + c.Position }

type segment struct {
	base, bytes int64
	marked      bool
}

// stem returns the path of the oldest remaining segment, without an extension.
func (c Cut) stem() string { return fmt.Sprintf("%s/%s/%020d", c.Dir, c.Name, c.segment.base) }

func (c Cut) command(function string) string {
	return fmt.Sprintf("%s %s %d %d\n", function, remote.Quote(c.stem()), c.Position, c.Offset)
}

// PlanCuts returns the cuts after which each replica keeps at least its newest keep bytes, and every record from its partition's
// offset in committed. It cuts inside a segment only if the replica would otherwise keep a tenth more. It omits the replicas
// that lose nothing, and needs no running broker.
func (d Disk) PlanCuts(ctx context.Context, replicas []Replica, keep int64, committed map[string]int64) ([]Cut, error) {
	if len(replicas) == 0 {
		return nil, nil
	}
	segments, err := d.segments(ctx, replicas)
	if err != nil {
		return nil, err
	}
	var cuts []Cut
	text := segmentFunctions
	for _, r := range replicas {
		var marked int64
		live := slices.DeleteFunc(segments[r.Dir+"/"+r.Name], func(s segment) bool {
			if s.marked {
				marked += s.bytes
			}
			return s.marked
		})
		if len(live) > 0 {
			c := cutBetween(r, live, keep, committed[r.Name])
			c.Marked = marked
			cuts = append(cuts, c)
			text += fmt.Sprintf("locate %s %d %d\n", remote.Quote(c.stem()), c.Position, max(0, committed[r.Name]-c.segment.base))
		}
	}
	res, err := d.Machine.Run(ctx, remote.Script{Step: "read the offset indexes", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(res.Stdout), "\n")
	for i := range cuts {
		cuts[i].align(lines[min(i, len(lines)-1)], committed[cuts[i].Name])
	}
	return slices.DeleteFunc(cuts, func(c Cut) bool { return c.Freed() == 0 }), nil
}

// segments returns the segments of each replica directory, oldest first.
func (d Disk) segments(ctx context.Context, replicas []Replica) (map[string][]segment, error) {
	var paths []string
	for _, r := range replicas {
		paths = append(paths, r.Dir+"/"+r.Name)
	}
	const step = "list the segments"
	res, err := d.Machine.Run(ctx, remote.Script{Step: step, Text: segmentFunctions + "list_segments " + remote.QuoteAll(paths...), Root: true, Limit: 8 * maxListingBytes})
	if err != nil {
		return nil, err
	}
	all := map[string][]segment{}
	for _, line := range slices.Sorted(strings.Lines(string(res.Stdout))) {
		file, sizes, _ := strings.Cut(line, "\t")
		file, marked := strings.CutSuffix(file, ".deleted")
		var base, size, blocks int64
		if _, err := fmt.Sscanf(path.Base(file)+" "+sizes, "%d.log %d %d", &base, &size, &blocks); err != nil || min(base, size, blocks) < 0 || size > math.MaxInt32 {
			return nil, fmt.Errorf("machine %s: %s: invalid output %.120q", d.Machine.Machine(), step, line)
		}
		all[path.Dir(file)] = append(all[path.Dir(file)], segment{base, min(size, min(blocks, size)*512), marked})
	}
	return all, nil
}

// cutBetween returns the cut at a segment boundary. Its Position is the most that the next segment may lose as well.
func cutBetween(r Replica, segments []segment, keep, committed int64) Cut {
	c, excess := Cut{Replica: r, First: segments[0].base}, -keep
	for _, s := range segments {
		excess += s.bytes
	}
	for len(segments) > 1 && c.Older+segments[0].bytes <= excess && segments[1].base <= committed {
		c.Older, segments = c.Older+segments[0].bytes, segments[1:]
	}
	c.segment, c.Offset = segments[0], segments[0].base
	if rest := excess - c.Older; rest > max(keep/10, minShortening) {
		c.Position = rest
	}
	return c
}

// align moves the cut's position back to the batch that the function locate has printed. If that is not a plausible batch of
// the current format, the segment stays whole. The header is described in https://kafka.apache.org/documentation/#recordbatch.
func (c *Cut) align(line string, committed int64) {
	var indexed, position int64
	var header []byte
	limit := c.Position
	c.Position = 0
	if _, err := fmt.Sscanf(line, "%d %d %x", &indexed, &position, &header); err != nil || len(header) != 43 || header[16] != 2 {
		return
	}
	offset, length := int64(binary.BigEndian.Uint64(header)), int64(binary.BigEndian.Uint32(header[8:]))
	if position != 0 {
		if position < 0 || position > limit || position+12+length > c.segment.bytes || offset <= c.segment.base || offset > min(c.segment.base+indexed, committed) {
			return
		}
		c.Offset, c.Position, c.Copied = offset, position, c.segment.bytes-position
	}
	if millis := int64(binary.BigEndian.Uint64(header[35:])); millis > 0 {
		c.Time = time.UnixMilli(millis)
	}
}

// CutOrder sorts cuts in the order in which [Disk.Trim] copies their segments, so that each makes room for the next.
func CutOrder(a, b Cut) int { return cmp.Compare(a.Copied, b.Copied) }

// Trim deletes the given reserve files, and then the records before each cut. It fails if the broker is running, and deletes
// nothing if a cut no longer matches its log. After an interruption, each log is valid and has every record from its cut.
func (d Disk) Trim(ctx context.Context, reserves []string, cuts []Cut) error {
	var check, older, shorten strings.Builder
	if len(cuts) > 0 {
		check.WriteString("require_stopped\n")
	}
	for _, c := range slices.SortedStableFunc(slices.Values(cuts), CutOrder) {
		check.WriteString(c.command("check_cut"))
		older.WriteString(c.command("delete_older"))
		if c.Position > 0 {
			shorten.WriteString(c.command("shorten"))
		}
	}
	text := "set -eu\nunit=" + remote.Quote(cmp.Or(d.Unit, kafka.Unit)) + "\n" + segmentFunctions + machine.OneAtATime +
		check.String() + "rm -f -- " + remote.QuoteAll(reserves...) + "\n" + older.String() + shorten.String()
	_, err := d.Machine.Run(ctx, remote.Script{Step: "free the disk", Text: text, Root: true})
	return err
}
