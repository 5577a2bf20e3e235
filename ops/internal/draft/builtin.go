package draft

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"reflect"
	"slices"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/subnet"
	"weir/provision/spark"
)

// The built-in container stacks. They need no user input, so their stack files are generated on demand.
const (
	articleStack      = "article"
	kraftStack        = "kraft"
	sparkStack        = "spark"
	builtinContainers = 3
)

// Builtin returns the draft of a built-in stack.
func Builtin(name string) (d Draft, ok bool) {
	switch name {
	case app.LocalStack:
		return Draft{Containers: builtinContainers}, true
	case articleStack:
		return Draft{Containers: builtinContainers, Article: true, Subnet: articleSubnet}, true
	case kraftStack:
		return Draft{Containers: builtinContainers, KRaft: true, Subnet: kraftSubnet}, true
	case sparkStack:
		return Draft{Containers: builtinContainers, KRaft: true, With: []string{spark.Component}, Subnet: sparkSubnet}, true
	}
	return Draft{}, false
}

var (
	// localSubnet is the default container subnet.
	localSubnet = netip.MustParsePrefix("172.30.77.0/24")
	// articleSubnet lets the article stack run alongside the local stack.
	articleSubnet = netip.MustParsePrefix("172.30.76.0/24")
	// kraftSubnet is the separate subnet of the KRaft stack.
	kraftSubnet = netip.MustParsePrefix("172.30.75.0/24")
	// sparkSubnet is the separate subnet of the Spark stack.
	sparkSubnet = netip.MustParsePrefix("172.30.74.0/24")
)

// Ensure writes the stack file of a built-in stack if it does not exist.
func Ensure(ctx context.Context, a *app.App) error {
	d, ok := Builtin(a.Stack)
	if !ok {
		return nil
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	if _, err := os.Stat(p.StackFile(a.Stack)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if written, err := Restore(ctx, a, p); written || err != nil {
		return err
	}
	return Write(a, p, a.Stack, d, false)
}

// chooseSubnet picks a container subnet that does not shadow a reachable network and is not used by another
// stack.
func chooseSubnet(a *app.App, p drive.Project, name string, d *Draft) error {
	if d.Containers == 0 {
		return nil
	}
	r, err := a.Routes()
	if err != nil {
		return fmt.Errorf("choose a subnet for the containers: %w", err)
	}
	r.Declared = declaredSubnets(p, name)
	if !exists(p.StackDir(name)) {
		r.InterfaceAddrs = nil // any existing container networks belong to other stacks
	}
	first := d.subnet()
	if d.Subnet, err = r.Free(first); err == nil && d.Subnet != first {
		why := "this host already has a route to " + first.String()
		if r.Range.IsValid() {
			why = subnet.RangeVariable + " is set"
		} else if slices.ContainsFunc(r.Declared, first.Overlaps) {
			why = "another stack in this project uses " + first.String()
		}
		a.Console.Note(fmt.Sprintf("%s; using subnet %s for the containers instead", why, d.Subnet))
	}
	if err == nil {
		d.basePort, err = r.BasePort(d.Subnet, d.Containers)
	}
	return err
}

// declaredSubnets returns the container subnets declared in the project's other stack files.
func declaredSubnets(p drive.Project, except string) (all []netip.Prefix) {
	for _, name := range p.Stacks() {
		text, err := p.ReadStackFile(name)
		if name == except || err != nil {
			continue
		}
		config, err := app.ParseConfig(p, name, text)
		if err != nil || config.ContainerCount() == 0 {
			continue // commands on that stack report any error
		}
		if subnet, err := netip.ParsePrefix(config.Containers.Subnet); err == nil {
			all = append(all, subnet)
		}
	}
	return all
}

// IsGenerated reports whether a built-in stack's file is unedited, that is, equivalent to the one that weir generates
// for any of the candidate subnets.
func IsGenerated(p drive.Project, name string) bool {
	d, ok := Builtin(name)
	text, err := p.ReadStackFile(name)
	if err != nil || !ok {
		return false
	}
	existing, err := app.ParseConfig(p, name, text)
	return err == nil && slices.ContainsFunc(subnet.Choices(d.subnet()), func(subnet netip.Prefix) bool {
		d.Subnet, d.basePort = subnet, existing.Containers.BasePort
		generated, err := d.withSafeguards(name).YAML(name)
		if err != nil {
			return false
		}
		fresh, err := app.ParseConfig(p, name, generated)
		return err == nil && reflect.DeepEqual(existing, fresh)
	})
}
