package encryption

import (
	"context"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// levels holds the security level of each node that has one; see [securityLevel].
type levels []int

// bounds returns the lowest and the highest level. low is greater than high if there are no nodes.
func (l levels) bounds() (low, high int) {
	low = len(order)
	for _, level := range l {
		low, high = min(low, level), max(high, level)
	}
	return low, high
}

func levelsOf(brokers map[string]kafka.Login) (all levels) {
	for _, l := range brokers {
		all = append(all, securityLevel(l.Security))
	}
	return all
}

// otherLevels returns the levels of the running dedicated controllers, and those in all nodes' files. A node has the level in its
// file once it is started, and a killed run can leave a running node with a file that it has not loaded.
func (e Encryption) otherLevels(ctx context.Context) (all levels) {
	if e.SelectListener == nil && len(e.Previous) > 0 { // all nodes have always had the declared level
		return nil
	}
	type file struct{ machine, path string }
	var files []file
	for _, b := range e.Spec.Brokers {
		files = append(files, file{b.Machine, e.Spec.ConfigFile()})
	}
	for _, c := range e.Spec.Controllers {
		files = append(files, file{c.Machine, e.Spec.ControllerFile()})
	}
	names := parallel.Map(e.Spec.Controllers, func(c kafka.Controller) string { return e.runningListeners(ctx, c) })
	names = append(names, parallel.Map(files, func(f file) string { return e.installed(ctx, f.machine, f.path)[listener.ControllerNamesKey] })...)
	for _, one := range names {
		if level := slices.Index(controllerListeners(), one); level >= 0 {
			all = append(all, level)
		}
	}
	return all
}

// CheckKeepsTLS refuses to remove kafka.tls while the controllers' connections depend on it. It reads the nodes' files,
// because the steps cannot be planned without a quorum, and an update that has begun no longer has the CA.
func (e Encryption) CheckKeepsTLS(ctx context.Context) error {
	if e.Spec.TLS != nil || !slices.ContainsFunc(e.Previous, func(was kafka.Spec) bool { return was.Security != nil }) {
		return nil
	}
	secured := func(machine, path string) bool {
		return slices.Index(controllerListeners(), e.installed(ctx, machine, path)[listener.ControllerNamesKey]) > 1
	}
	brokers := parallel.Map(e.Spec.Brokers, func(b kafka.Broker) bool { return secured(b.Machine, e.Spec.ConfigFile()) })
	controllers := parallel.Map(e.Spec.Controllers, func(c kafka.Controller) bool { return secured(c.Machine, e.Spec.ControllerFile()) })
	if slices.Contains(slices.Concat(brokers, controllers), true) {
		return e.checkCanSwitch()
	}
	return nil
}

// controllerListeners returns the value of controller.listener.names at each level.
func controllerListeners() []string {
	plain, secured := kafka.ControllerListener, kafka.ControllersListener
	return []string{plain, plain + "," + secured, secured + "," + plain, secured}
}

// runningListeners returns "" if the controller does not respond.
func (e Encryption) runningListeners(ctx context.Context, c kafka.Controller) string {
	ctx, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
	defer cancel()
	names, _ := adminapi.WithConn(ctx, e.Roll.Admin.Access().Config(ctx), e.Spec.ControllerAddress(c.Address), func(b *sarama.Broker) (string, error) {
		settings, err := adminapi.SettingsOf(b, adminapi.OneBroker(c.ID), listener.ControllerNamesKey)
		if err == nil && len(settings) != 1 {
			err = sarama.ErrIncompleteResponse
		}
		if err != nil {
			return "", err
		}
		return settings[0].Value, nil
	})
	return names
}

// installed returns the settings in a node's file, or none if the machine has no such file. The plan reports a machine that
// is unreachable.
func (e Encryption) installed(ctx context.Context, name, file string) map[string]string {
	return installedOn(ctx, e.Roll.Disks[name], e.Spec.Cluster, file)
}

func installedOn(ctx context.Context, disk storage.Disk, cluster, file string) map[string]string {
	if disk.Machine == nil {
		return nil
	}
	seen, _ := machine.Observe(ctx, disk.Machine, machine.State{
		Cluster: cluster, Component: kafka.Component, Files: []machine.File{{Path: file, Owner: "root", Group: "root"}},
	})
	settings, _ := properties.Parse(seen.Files[file].Content)
	return settings
}

// PortsAreClosed reports whether there are brokers' files to read, and all of them reject unauthenticated clients. It fails
// if ctx expires before it has read a file, because a slow machine can still be changed afterward.
func PortsAreClosed(ctx context.Context, s kafka.Spec, disks map[string]storage.Disk) (bool, error) {
	names := parallel.Map(s.Brokers, func(b kafka.Broker) string {
		return installedOn(ctx, disks[b.Machine], s.Cluster, s.ConfigFile())[listener.ControllerNamesKey]
	})
	names = slices.DeleteFunc(names, func(one string) bool { return one == "" })
	if len(names) == 0 && ctx.Err() != nil {
		return false, fmt.Errorf("cannot determine whether the brokers already require authentication: %w", context.Cause(ctx))
	}
	return slices.Equal(slices.Compact(names), controllerListeners()[len(order):]), nil
}
