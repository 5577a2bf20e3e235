package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

const (
	// confirmations is the number of further reads in which a difference must be unchanged. One is not enough: a short-lived znode
	// can be missing from one member's first read because it is too early, and from its second because it is too late.
	confirmations = 2
	// countAttempts limits the attempts to find all members at the same zxid while clients write.
	countAttempts = 10
)

// memory is the data that one member serves.
type memory struct {
	tree   tree
	status Status
}

// comparison holds the lasting differences between the memories of members.
type comparison struct {
	members []memory
	// paths lists the znodes that differ.
	paths        []string
	countsDiffer bool
}

// compare reads the members' trees. Clients may write concurrently.
func compare(ctx context.Context, servers []server) (comparison, error) {
	members, err := readMemories(ctx, servers, nil)
	if err != nil {
		return comparison{}, err
	}
	return compareMemories(ctx, servers, members)
}

// compareMemories is like compare for trees that have been read.
func compareMemories(ctx context.Context, servers []server, members []memory) (c comparison, _ error) {
	c.members = members
	c.paths, c.countsDiffer = differingPaths(c.members), countsDiffer(c.members)
	for i := 0; i < confirmations && c.differs(); i++ {
		again, err := readMemories(ctx, servers, append([]string{"/"}, c.paths...))
		if err != nil {
			return c, err
		}
		c.confirm(again)
	}
	return c, nil
}

func (c comparison) differs() bool { return len(c.paths) > 0 || c.countsDiffer }

// confirm drops the differences that a later read does not repeat.
func (c *comparison) confirm(again []memory) {
	for i, m := range c.members {
		c.paths = slices.DeleteFunc(c.paths, func(p string) bool { return m.tree[p].revision != again[i].tree[p].revision })
		surplus := func(all []memory) int { return all[i].status.Nodes - all[0].status.Nodes }
		c.countsDiffer = c.countsDiffer && countsDiffer(again) && surplus(again) == surplus(c.members)
	}
}

func readMemories(ctx context.Context, servers []server, paths []string) ([]memory, error) {
	all, errs := parallel.Try(servers, func(s server) (memory, error) {
		t, err := s.read(ctx, paths)
		return memory{tree: t}, err
	})
	if err := cmp.Or(errs...); err != nil {
		return all, err
	}
	return all, readStatuses(ctx, servers, all)
}

// readStatuses sets the members' statuses, if possible at the same zxid.
func readStatuses(ctx context.Context, servers []server, all []memory) error {
	for range countAttempts {
		statuses, errs := parallel.Try(servers, func(s server) (Status, error) { return s.status(ctx) })
		for i := range all {
			all[i].status = statuses[i]
		}
		if err := cmp.Or(errs...); err != nil || atSameZxID(all) {
			return err
		}
	}
	return nil
}

// readServing returns a member's memory, or nil if it does not serve. It requests the status during the read.
func (s server) readServing(ctx context.Context) (*memory, error) {
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	var m memory
	var down error
	var wg sync.WaitGroup
	wg.Go(func() {
		if m.status, down = s.status(ctx); down != nil {
			cancel()
		}
	})
	t, err := s.read(reading, nil)
	wg.Wait()
	if down != nil {
		return nil, nil
	}
	m.tree = t
	return &m, err
}

func atSameZxID(all []memory) bool {
	return !slices.ContainsFunc(all, func(m memory) bool { return m.status.ZxID != all[0].status.ZxID })
}

// countsDiffer is false during an upgrade, because the versions have different built-in znodes.
func countsDiffer(all []memory) bool {
	return atSameZxID(all) && !slices.ContainsFunc(all, func(m memory) bool { return m.status.Version != all[0].status.Version }) &&
		slices.ContainsFunc(all, func(m memory) bool { return m.status.Nodes != all[0].status.Nodes })
}

func differingPaths(all []memory) []string {
	paths := map[string]bool{}
	for _, m := range all {
		for p, n := range m.tree {
			if slices.ContainsFunc(all, func(other memory) bool { return other.tree[p].revision != n.revision }) {
				paths[p] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(paths))
}

// difference describes how member i differs from member j, or returns "".
func (c comparison) difference(i, j int) (text string) {
	own, other := c.members[i], c.members[j]
	if at := slices.IndexFunc(c.paths, func(p string) bool { return own.tree[p].revision != other.tree[p].revision }); at >= 0 {
		switch p := c.paths[at]; (revision{}) {
		case own.tree[p].revision:
			text = "it is missing " + remote.Plain(p)
		case other.tree[p].revision:
			text = "it has the extra znode " + remote.Plain(p)
		default:
			text = "it has another version of " + remote.Plain(p)
		}
	}
	if !c.countsDiffer || own.status.Nodes == other.status.Nodes {
		return text
	} else if text != "" {
		text = ", and " + text
	}
	return fmt.Sprintf("it has %d znodes instead of %d%s", own.status.Nodes, other.status.Nodes, text)
}

// outliers describes each member that differs from a majority of an ensemble of the given size, and has "" for the others. If no
// majority agrees, every member is an outlier.
func (c comparison) outliers(names []string, size int) []string {
	all := make([]string, len(c.members))
	for i := range c.members {
		agreeing := 0
		for j := range c.members {
			if text := c.difference(i, j); text == "" {
				agreeing++
			} else if all[i] == "" {
				all[i] = "it differs from the member on " + names[j] + ": " + text
			}
		}
		if agreeing >= quorum(size) {
			all[i] = ""
		}
	}
	return all
}

// ErrDiverged is the reason for which [CheckAgreement] refuses a restart.
var ErrDiverged = errors.New("the ZooKeeper members have diverged")

// CheckAgreement returns [ErrDiverged] if the serving members among the host:port addresses hold different data.
func CheckAgreement(ctx context.Context, dialer remote.Dialer, addresses []string) error {
	var servers []server
	var names []string
	var members []memory
	found, errs := parallel.Try(addresses, func(address string) (*memory, error) {
		return server{address, dialer}.readServing(ctx)
	})
	for i, address := range addresses {
		if found[i] != nil {
			servers, names = append(servers, server{address, dialer}), append(names, address)
			members = append(members, *found[i])
		}
	}
	err := cmp.Or(errs...)
	if err == nil && !atSameZxID(members) {
		err = readStatuses(ctx, servers, members)
	}
	if err != nil {
		return err
	}
	c, err := compareMemories(ctx, servers, members)
	if err != nil {
		return err
	}
	for i, text := range c.outliers(names, len(addresses)) {
		if text != "" {
			return hint.Wrap(fmt.Errorf("%w: %s: %s", ErrDiverged, names[i], text), hintDoctor)
		}
	}
	return nil
}
