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

// Test clusters have numbers. Each has a network, 172.30.NUMBER.0/24, and a directory, which is locked
// as long as the process lives that has the number.
const (
	firstNumber = 200
	lastNumber  = 249
)

// reserve returns a cluster with the first free number. What is left of one whose process was killed
// is removed first.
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
		if free, err := routes.Free(c.subnet); err != nil || free != c.subnet { // another user's, or a network of their own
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
	return nil, fmt.Errorf("there is no free network for a test cluster from 172.30.%d.0/24 to 172.30.%d.0/24", firstNumber, lastNumber)
}

// another reports whether another user has containers of the cluster's name. Without a container engine, Start
// says so.
func ownedByOtherUser(c *Cluster) bool {
	ctx, cancel := context.WithTimeout(context.Background(), removeTimeout)
	defer cancel()
	return errors.As(stack.CheckOwner(ctx, c.Dir, c.Name), new(*stack.ForeignError))
}

// lock locks a file until release is called, or the process ends.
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
