package testcluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"

	"weir/infra/stack"
	"weir/ops/internal/subnet"
)

// Test clusters are numbered. Each number has a subnet, 172.30.NUMBER.0/24, and a directory, which stays locked
// as long as the owning process is alive.
const (
	firstNumber = 200
	lastNumber  = 249
)

// reserve returns a cluster with the first free number. It first removes any leftovers of a killed process that
// had that number.
func reserve() (*Cluster, error) {
	routes, err := subnet.Local()
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	for number := firstNumber; number <= lastNumber; number++ {
		c := &Cluster{Name: fmt.Sprintf("test-%d", number), subnet: netip.MustParsePrefix(fmt.Sprintf("172.30.%d.0/24", number))}
		c.Dir = filepath.Join(cache, "weir", c.Name)
		c.Properties = filepath.Join(c.Dir, "client.properties")
		if c.release, err = lock(c.Dir + ".lock"); errors.Is(err, syscall.EWOULDBLOCK) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if free, err := routes.Free(c.subnet); err != nil || free != c.subnet { // the subnet is used by another user's cluster or an unrelated network
			c.release()
			continue
		}
		if _, err := os.Stat(c.Dir); err == nil {
			err = remove(c.Name, c.Dir)
			if err != nil {
				c.release()
				return nil, err
			}
		}
		if ownedByOtherUser(c) {
			c.release()
			continue
		}
		return c, os.MkdirAll(c.Dir, 0o700)
	}
	return nil, fmt.Errorf("no free subnet for a test cluster between 172.30.%d.0/24 and 172.30.%d.0/24", firstNumber, lastNumber)
}

// ownedByOtherUser reports whether another user has containers with the cluster's name. If there is no
// container engine, Start reports that later.
func ownedByOtherUser(c *Cluster) bool {
	ctx, cancel := context.WithTimeout(context.Background(), removeTimeout)
	defer cancel()
	return errors.As(stack.CheckOwner(ctx, c.Dir, c.Name), new(*stack.ForeignError))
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
