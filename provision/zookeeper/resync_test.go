package zookeeper

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// inspected has a member for each word: L is the leader, F a follower and S a stopped member. The suffix f means damaged files, d
// diverged, e empty and ? unchecked.
func inspected(words string) (all Inspection) {
	for i, word := range strings.Fields(words) {
		m := Inspected{ProbeResult: ProbeResult{Member: Member{Machine: fmt.Sprint("m", i+1)}}, files: storedData{snapshot: "snapshot.1"}}
		for _, letter := range word {
			switch letter {
			case 'L':
				m.Status.Mode = Leader
			case 'S':
				m.Err = errors.New("refused")
			case 'f':
				m.Damage.Data = "damaged"
			case 'd':
				m.Diverged = "diverged"
			case 'e':
				m.files = storedData{}
			case '?':
				m.Unchecked = errors.New("timed out")
			}
		}
		all = append(all, m)
	}
	return all
}

func TestNextResync(t *testing.T) {
	for words, want := range map[string]string{
		"L F S": "nothing", "Lf Ff Ff": "stop m2", "Lf F Ff": "stop m3", "Lf F F": "stop m1", "Lf Ff Sf": "stop m3", "L Ff Fd": "stop m3",
		"Ld F F": "stop m1", "L F F Fd Fd": "stop m4", "L F F Ff S?": "stop m4",
		"Lf": hintSnapshot, "L Ff": hintSnapshot, "Ld Ff F": hintSnapshot,
		"Sf": hintRestore, "S Sf Sf": hintRestore, "Ld Fd Fd": hintRestore, "Ld Fd Se": hintRestore, "Ld Fd Sf": hintRestore, "Ld Fd F F F": hintRestore, "Lf Ff Fd": hintRestore,
		"L Ff S": ErrMemberDown.Error(), "Lf F Se": ErrMemberDown.Error(), "Ld Fd S": ErrMemberDown.Error(), "L? Ff F": "cannot check",
	} {
		got := "nothing"
		if next, err := inspected(words).NextResync(); err != nil {
			got = err.Error()
		} else if next != nil {
			got = "stop " + next.Member.Machine
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", words, got, want)
		}
	}
}

func TestComparison_KeepsOnlyLastingDifferences(t *testing.T) {
	read := func(modified int64, zxid uint64, nodes int) []memory {
		majority := memory{tree{"/t": {revision: revision{1, 5}}}, Status{ZxID: 9, Nodes: 88}}
		return []memory{{tree{"/t": {revision: revision{min(modified, 1), modified}}}, Status{ZxID: zxid, Nodes: nodes}}, majority, majority}
	}
	for name, c := range map[string]struct {
		first, again []memory
		want         string
	}{
		"concurrent write": {read(4, 9, 87), read(5, 9, 88), ""},
		"frequent writes":  {read(4, 9, 87), read(6, 9, 89), ""},
		"unequal zxids":    {read(5, 8, 87), read(5, 8, 87), ""},
		"old topic id":     {read(4, 8, 88), read(4, 9, 88), "it has another version of /t"},
		"only the count":   {read(5, 9, 81), read(5, 9, 81), "it has 81 znodes instead of 88"},
		"missing znode":    {read(0, 9, 87), read(0, 9, 87), "it has 87 znodes instead of 88, and it is missing /t"},
	} {
		found := comparison{c.first, differingPaths(c.first), countsDiffer(c.first)}
		found.confirm(c.again)
		got := found.outliers([]string{"a", "b", "c"}, 3)
		if strings.TrimPrefix(got[0], "it differs from the member on b: ") != c.want || got[1]+got[2] != "" {
			t.Errorf("%s: got %q, want %q for only the first member", name, got, c.want)
		}
	}
}
