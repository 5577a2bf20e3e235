package machine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/machine/mount"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// reserveKind is the kind of a step that allocates a disk's reserve.
const reserveKind = "reserve"

func observeReserve(b *strings.Builder, s State) {
	if script := s.Reserve.Script(); script != "" {
		b.WriteString("echo @reserve\n" + script)
	}
}

func readReserve(s State, a scriptOutput, o *Observed) error {
	o.Reserves = slices.DeleteFunc(s.Reserve.Parse(a["reserve"]), func(r mount.Reserved) bool {
		_, misplaced := o.Misplaced(r.Dir)
		return misplaced
	})
	return nil
}

// hasReserve reports whether a reserve file exists at path.
func (o Observed) hasReserve(path string) bool {
	return slices.ContainsFunc(o.Reserves, func(r mount.Reserved) bool {
		return r.File() == path && r.Have > 0 || slices.Contains(r.Duplicates, path)
	})
}

// reserves allocates the reserve on each file system that has room for it. The others get theirs in a later run.
func (d *differ) reserves() {
	for _, r := range d.is.Reserves {
		for _, file := range r.Duplicates {
			d.add(Step{Phase: Stage, Action: Remove, Kind: "file", Target: file, Detail: "its file system has another reserve"})
		}
		if !r.Due() {
			continue
		}
		step := Step{Phase: Stage, Action: Create, Kind: reserveKind, Target: r.File(), Detail: phrase.Bytes(r.Want), reserve: &r}
		if r.Have > 0 {
			step.Action, step.Detail = Change, phrase.Bytes(r.Have)+" -> "+step.Detail
		}
		d.add(step)
	}
}

func (d *drift) reserves() {
	for _, r := range d.is.Reserves {
		for _, file := range r.Duplicates {
			d.add("file", file, "a second reserve on its file system", "no such file")
		}
		switch {
		case r.Due() && r.Have == 0:
			d.add(reserveKind, r.File(), "missing", phrase.Bytes(r.Want))
		case r.Due():
			d.add(reserveKind, r.File(), phrase.Bytes(r.Have), phrase.Bytes(r.Want))
		}
	}
}

// reserveCommand returns the command of step i. A failure only skips the step, because a cluster works without its reserve.
func (s Step) reserveCommand(i int) string {
	return fmt.Sprintf(`why=$(%s 2>&1) || printf 'without %d %%s\n' "$(printf '%%s\n' "$why" | tail -n 1)"`, s.reserve.Command(), i)
}

// RestoreReserve allocates a reserve on the file systems that have room for it, and returns those on which it is still missing.
// The caller must hold the machine's lock.
func RestoreReserve(ctx context.Context, r remote.Runner, reserve mount.Reserve, observe func(Event)) ([]mount.Reserved, error) {
	if len(reserve.Dirs) == 0 {
		return nil, nil
	}
	d := differ{want: State{Cluster: "any", Component: "any", Reserve: reserve}}
	var err error
	if d.is, err = Observe(ctx, r, d.want); err != nil {
		return nil, err
	}
	d.reserves()
	if err := Apply(ctx, r, Plan{Machine: r.Machine(), Steps: d.steps}, Stage, nil, observe); err != nil {
		return nil, err
	}
	after, err := Observe(ctx, r, d.want)
	return slices.DeleteFunc(after.Reserves, func(r mount.Reserved) bool { return !r.Missing() }), err
}
