package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"weir/provision/remote/timeout"
)

// Status describes a machine as the engine reports it.
type Status struct {
	// Exists is false if the machine does not exist, in which case all other fields are zero.
	Exists bool
	// Running is also true while the machine is booting or paused.
	Running, Paused bool
	Address, Image  string
	ContainerID     string
}

// Inspect returns a machine's status without connecting to it. It returns a ForeignError if an unrelated
// container has the same name.
func Inspect(ctx context.Context, stack, name string) (Status, error) {
	e, err := open(ctx)
	if err != nil {
		return Status{}, err
	}
	defer e.close()
	c, err := e.find(ctx, stack, name)
	if c == nil || err != nil {
		return Status{}, err
	}
	status := Status{Exists: true, Running: c.State.Running, Paused: c.State.Paused, Image: c.Config.Image, ContainerID: c.ID}
	if endpoint := c.NetworkSettings.Networks[networkName(stack)]; endpoint != nil {
		status.Address = fixedAddress(endpoint).String()
	}
	return status, nil
}

// StateAt returns the state of the container with the given address, regardless of who created it: "running",
// "stopped", "paused", or "missing" if there is none.
func StateAt(ctx context.Context, address string) (string, error) {
	e, err := open(ctx)
	if err != nil {
		return "", err
	}
	defer e.close()
	// Do not filter by label, because earlier versions used different labels.
	all, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return "", fmt.Errorf("list containers: %w", err)
	}
	for _, c := range all.Items {
		if c.NetworkSettings == nil {
			continue
		}
		for _, endpoint := range c.NetworkSettings.Networks {
			if fixedAddress(endpoint).String() == address || endpoint.IPAddress.String() == address {
				return stateName(c.State), nil
			}
		}
	}
	return "missing", nil
}

func stateName(s container.ContainerState) string {
	switch s {
	case container.StateRunning:
		return "running"
	case container.StatePaused:
		return "paused"
	}
	return "stopped"
}

// Remove removes a machine and its data, and also the stack's network if this was the last machine. The keys
// are kept so that a recreated machine has the same host key. Removing a nonexistent machine is not an error.
// Remove returns a ForeignError if an unrelated container has the same name.
func Remove(ctx context.Context, stack, name string) error {
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	c, err := e.find(ctx, stack, name)
	if err != nil {
		return err
	}
	if c != nil {
		if err := e.removeContainer(ctx, c.ID); err != nil {
			return err
		}
	}
	_, err = e.removeStackNetwork(ctx, stack)
	return err
}

// Sweep removes a stack's network and all its machines, including partially created ones, and returns their
// sorted names. It continues past errors and returns them at the end.
func Sweep(ctx context.Context, stack string) (removed []string, err error) {
	e, err := open(ctx)
	if err != nil {
		return nil, err
	}
	defer e.close()
	found, err := e.containers(ctx, labelStack+"="+stack)
	if err != nil {
		return nil, err
	}
	removed, err = e.removeAll(ctx, found)
	gone, networkErr := e.removeStackNetwork(ctx, stack)
	if gone {
		removed = append(removed, networkName(stack))
	}
	slices.Sort(removed)
	return removed, errors.Join(err, networkErr)
}

// SweepOrphans removes the disposable machines and networks of processes that have exited, and returns their
// sorted names. Tests call it at startup to clean up after killed runs.
func SweepOrphans(ctx context.Context) (removed []string, err error) {
	e, err := open(ctx)
	if err != nil {
		return nil, err
	}
	defer e.close()
	found, err := e.containers(ctx, labelOwner)
	if err != nil {
		return nil, err
	}
	orphans := slices.DeleteFunc(found, func(c container.Summary) bool { return !ownerExited(c.Labels[labelOwner]) })
	removed, err = e.removeAll(ctx, orphans)
	networks, listErr := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("label", labelOwner)})
	errs := []error{err, listErr}
	for _, n := range networks.Items {
		if !ownerExited(n.Labels[labelOwner]) {
			continue
		}
		gone, err := e.removeStackNetwork(ctx, n.Labels[labelStack])
		if gone {
			removed = append(removed, n.Name)
		}
		errs = append(errs, err)
	}
	slices.Sort(removed)
	return removed, errors.Join(errs...)
}

// containers lists all containers with the given label, including stopped ones.
func (e *engine) containers(ctx context.Context, label string) ([]container.Summary, error) {
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("label", label)})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", err)
	}
	return list.Items, nil
}

// removeAll removes containers concurrently and returns the names of those it removed.
func (e *engine) removeAll(ctx context.Context, all []container.Summary) (removed []string, err error) {
	errs := make([]error, len(all))
	var group sync.WaitGroup
	for i, c := range all {
		group.Go(func() { errs[i] = e.removeContainer(ctx, c.ID) })
	}
	group.Wait()
	for i, c := range all {
		if errs[i] == nil {
			removed = append(removed, strings.TrimPrefix(strings.Join(c.Names, ","), "/"))
		}
	}
	return removed, errors.Join(errs...)
}

// removeContainer force-removes a container. A graceful shutdown is unnecessary because the data is deleted
// anyway.
func (e *engine) removeContainer(ctx context.Context, id string) error {
	_, err := e.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err == nil || errdefs.IsNotFound(err) {
		return nil
	}
	if !errdefs.IsConflict(err) { // a conflict means that another run is already removing it
		return fmt.Errorf("remove container %s: %w", id, err)
	}
	return e.awaitGone(ctx, id)
}

// removalPoll is the interval between checks of a removal that another process has begun.
const removalPoll = 20 * time.Millisecond

func (e *engine) awaitGone(ctx context.Context, id string) error {
	ctx, cancel := timeout.LimitTo(ctx, stopTimeout, "container "+id+" was not removed within")
	defer cancel()
	for {
		_, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
		if errdefs.IsNotFound(err) {
			return nil
		}
		if err := pause(ctx, removalPoll); err != nil {
			return err
		}
	}
}

// removeStackNetwork calls removeNetwork with the stack lock held, so that a new network cannot be removed
// before its first machine is created.
func (e *engine) removeStackNetwork(ctx context.Context, stack string) (bool, error) {
	release, err := lock(ctx, "stack-"+stack)
	if err != nil {
		return false, err
	}
	defer release()
	return e.removeNetwork(ctx, stack)
}
