package temporary

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"weir/infra/stack"
	"weir/ops/internal/subnet"
)

// Test clusters are numbered. Each number has a subnet, usually 172.30.NUMBER.0/24, and a directory, which stays locked
// as long as the cluster's keeper is alive.
const (
	firstNumber = 200
	lastNumber  = 249
)

// removeTimeout bounds removing a cluster. Removal continues after an interrupt.
const removeTimeout = 2 * time.Minute

// slot holds the resources of one number.
type slot struct {
	name, dir string
	subnet    netip.Prefix
	basePort  int
	release   func()
}

func slots() (all []slot, _ error) {
	cache, err := os.UserCacheDir()
	for number := firstNumber; number <= lastNumber; number++ {
		name := fmt.Sprint("test-", number)
		all = append(all, slot{name: name, dir: filepath.Join(cache, "weir", name), subnet: netip.MustParsePrefix(fmt.Sprintf("172.30.%d.0/24", number))})
	}
	return all, err
}

// reserve locks the first free slot, after it has removed the clusters that have no keeper.
func reserve(ctx context.Context, routes func() (subnet.Routing, error), machines int, say func(string)) (slot, error) {
	all, err := slots()
	if err != nil {
		return slot{}, err
	}
	for _, s := range all {
		s.removeIfAbandoned(say)
	}
	r, err := routes()
	if err = cmp.Or(err, r.EngineErr); err != nil {
		return slot{}, err
	}
	r.InterfaceAddrs = nil // every existing container network belongs to something else
	for _, s := range all {
		if s.release, err = lock(s.dir + ".lock"); errors.Is(err, syscall.EWOULDBLOCK) {
			continue
		} else if err != nil {
			return slot{}, err
		}
		if err = s.occupy(ctx, r, machines); err == nil {
			return s, nil
		}
		s.release()
	}
	return slot{}, fmt.Errorf("all %d slots for test clusters are in use or unusable; the last one: %w", len(all), err)
}

// occupy chooses the subnet and the ports of a locked slot, and creates its directory.
func (s *slot) occupy(ctx context.Context, r subnet.Routing, machines int) (err error) {
	if s.subnet, err = r.Free(s.subnet); err != nil {
		return errors.New("every candidate subnet overlaps a network of this host")
	}
	if s.basePort, err = r.BasePort(s.subnet, machines); err != nil {
		return err
	}
	if err := stack.CheckOwner(ctx, s.dir, s.name); errors.As(err, new(*stack.ForeignError)) { // another user's cluster
		return err
	}
	return os.Mkdir(s.dir, 0o700)
}

func (s slot) removeIfAbandoned(say func(string)) {
	_, err := os.Stat(s.dir)
	if err == nil {
		s.release, err = lock(s.dir + ".lock")
	}
	if err != nil {
		return
	}
	if err := s.remove(); err != nil {
		say(err.Error())
	} else {
		say("removed cluster " + s.name + ", which an earlier run had left")
	}
}

// remove removes the containers and the directory of a locked slot, and releases it. It does not touch containers of the same
// name that belong to another user.
func (s slot) remove() error {
	defer s.release()
	ctx, cancel := context.WithTimeout(context.Background(), removeTimeout)
	defer cancel()
	err := stack.CheckOwner(ctx, s.dir, s.name)
	if err == nil {
		_, err = stack.Sweep(ctx, s.name)
	}
	if err != nil && !errors.As(err, new(*stack.ForeignError)) {
		return fmt.Errorf("remove the containers of %s: %w", s.name, err)
	}
	return os.RemoveAll(s.dir)
}

// lock locks a file until release is called or the process exits.
func lock(path string) (release func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() { _ = file.Close() }, nil
}
