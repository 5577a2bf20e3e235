package nodeid

import (
	"slices"
	"strings"
	"testing"
)

func node(id int, machine string) Node { return Node{ID: id, Machine: machine} }

func three() []Node { return []Node{node(0, "a"), node(1, "b"), node(2, "c")} }

func TestCheck_ReusingIDRequiresReplaces(t *testing.T) {
	for _, c := range []struct {
		name         string
		now, retired []Node
		wantParts    []string // substrings of the one expected problem; empty if none is expected
	}{
		{"nothing changes", three(), nil, nil},
		{"a machine leaves", three()[:2], nil, nil},
		{"a machine with a new id joins", append(three(), node(3, "d")), nil, nil},
		{"a new machine reuses an id", []Node{node(0, "a"), node(1, "b"), node(2, "d")}, nil,
			[]string{"brokers[2].id", "previously belonged to c", "replaces: c on machine d", "such as 3"}},
		{"reused id with replaces", []Node{node(0, "a"), node(1, "b"), {ID: 2, Machine: "d", Replaces: "c"}}, nil, nil},
		{"replaces names the wrong machine", []Node{node(0, "a"), node(1, "b"), {ID: 2, Machine: "d", Replaces: "b"}}, nil, []string{"replaces: c on machine d"}},
		{"a new machine reuses a retired id", append(three(), node(7, "d")), []Node{node(7, "x")}, []string{"brokers[3].id", "previously belonged to x", "such as 8"}},
		{"a machine returns with its old id", append(three(), node(7, "x")), []Node{node(7, "x")}, nil},
		{"ids shift when a machine in the middle is removed", []Node{node(0, "a"), node(1, "c")}, nil,
			[]string{"brokers[1].id", "cannot change the id of c from 2 to 1", "brokers: {a: 0, c: 2}"}},
		{"replaces may stay after the replacement", []Node{node(0, "a"), node(1, "b"), {ID: 2, Machine: "c", Replaces: "x"}}, []Node{node(2, "x")}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			problems := Change{At: "brokers", Was: three(), Now: c.now, Retired: c.retired}.Check()
			if len(c.wantParts) == 0 {
				if err := problems.Err(); err != nil {
					t.Errorf("refused: %v", err)
				}
				return
			}
			if len(problems) != 1 {
				t.Fatalf("got %v, want one problem", problems)
			}
			text := problems[0].Path + ": " + problems[0].Message
			for _, part := range c.wantParts {
				if !strings.Contains(text, part) {
					t.Errorf("got %q, want it to say %q", text, part)
				}
			}
		})
	}
}

func TestRetire_RecordsRemovedNodes(t *testing.T) {
	first := Change{Was: three(), Now: []Node{node(0, "a"), {ID: 2, Machine: "d", Replaces: "c"}}}
	if got, want := first.Retire(), []Node{node(1, "b"), node(2, "c")}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	back := Change{Was: first.Now, Retired: first.Retire(), Now: append(first.Now, node(1, "b"))}
	if got, want := back.Retire(), []Node{node(2, "c")}; !slices.Equal(got, want) {
		t.Errorf("once b is back: got %v, want %v", got, want)
	}
}
