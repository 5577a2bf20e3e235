package startcheck

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/provision/remote"
)

// Saved is a file with records of one partition and leader epoch that a broker has saved before it truncated them.
// The file holds gzipped JSON lines.
type Saved struct {
	Machine, Path string
	Topic         string
	Partition     int32
	// First and Last are offsets. Records is lower than their range suggests after compaction and with transactions.
	First, Last, Records int64
	// Undecided is true for the records of transactions whose outcome the replica did not have.
	Undecided bool
	// Copy is true if [MarkCopies] has found all these records in another file.
	Copy bool
	// history identifies the leader epoch, and distinguishes a recreated topic from its predecessor.
	history string
}

func (s Saved) String() string {
	return fmt.Sprintf("offsets %d to %d of %s-%d in %s", s.First, s.Last, s.Topic, s.Partition, s.Path)
}

//go:embed saved.sh
var savedScript string

// savedLine matches the names that SavedFiles.java gives. It admits only characters that are safe to print.
var savedLine = regexp.MustCompile(`^([\w./+-]+/weir-saved\.([\w.-]{1,249})~?-(\d{1,9})` +
	`\.(\d{1,18})-(\d{1,18})\.(\d{1,18})\.(-?\d{1,10}\.[0-9a-f]{1,8})(\.undecided)?\.jsonl\.gz)` +
	`(?:\t([\w.-]{1,249}))?\n$`)

// ListSaved returns the files of saved records in a broker's log directories, by partition and offset. It omits a
// file that was renamed.
func ListSaved(ctx context.Context, on remote.Runner, logDirs []string) ([]Saved, error) {
	text := "set -- " + remote.QuoteAll(logDirs...) + "\n" + savedScript
	res, err := on.Run(ctx, remote.Script{Step: "list the saved records", Text: text, Root: true})
	if err != nil {
		return nil, err
	}
	var all []Saved
	for line := range strings.Lines(string(res.Stdout)) {
		m := savedLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		all = append(all, Saved{
			Machine: on.Machine(), Path: m[1], Topic: cmp.Or(m[9], m[2]), Partition: int32(number(m[3])),
			First: number(m[4]), Last: number(m[5]), Records: number(m[6]), history: m[7], Undecided: m[8] != "",
		})
	}
	slices.SortFunc(all, func(a, b Saved) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition),
			cmp.Compare(a.First, b.First), cmp.Compare(a.Path, b.Path))
	})
	return all, nil
}

// MarkCopies sets Copy in the files that add no record to the others, because several replicas save the same
// records. Among equal files, the first is not a copy.
func MarkCopies(all []Saved) {
	type log struct {
		topic, history string
		partition      int32
	}
	byLog := map[log][]*Saved{}
	for i, s := range all {
		key := log{s.Topic, s.history, s.Partition}
		byLog[key] = append(byLog[key], &all[i])
	}
	for _, files := range byLog {
		for _, s := range slices.Backward(files) {
			s.Copy = slices.ContainsFunc(files, func(other *Saved) bool {
				return other != s && !other.Copy && other.includes(*s)
			})
		}
	}
}

// includes compares two files of one log and epoch. The names prove nothing about a file whose offsets have gaps.
func (s Saved) includes(other Saved) bool {
	if s.Undecided && !other.Undecided {
		return false
	}
	if s.First == other.First && s.Last == other.Last && s.Records == other.Records {
		return true
	}
	return s.Records == s.Last-s.First+1 && s.First <= other.First && s.Last >= other.Last
}
