package draft

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"reflect"
	"regexp"
	"slices"

	"weir/infra/stack"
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
		text, err := os.ReadFile(p.StackFile(name))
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

// archivedClasses matches the JVM option for a class data sharing archive, which speeds up startup.
var archivedClasses = regexp.MustCompile(` -XX:SharedArchiveFile=\S+`)

// addedSettings are the settings that earlier versions did not generate. The first three reduce memory use and startup time in
// containers: by default, each broker allocates 128 MB for log compaction and loads 100 offsets and transaction state
// partitions at every start.
var addedSettings = []string{
	"log.cleaner.dedupe.buffer.size", "offsets.topic.num.partitions", "transaction.state.log.num.partitions",
	"replica.fetch.backoff.ms", "replica.fetch.wait.max.ms",
}

// legacySessionSettings are the settings that earlier versions generated for KRaft brokers.
var legacySessionSettings = stack.Settings{"broker.heartbeat.interval.ms": "500", "broker.session.timeout.ms": "5000"}

// matchEarlierVersion adjusts a freshly generated config to what an earlier version would have generated, based
// on the settings present in the existing stack file.
func matchEarlierVersion(c *stack.Config, existing stack.Kafka, monitoring *stack.Monitoring) {
	switch {
	case monitoring == nil:
		c.Monitoring = nil
	case c.Monitoring != nil && len(monitoring.Machines) == 0:
		c.Monitoring = &stack.Monitoring{Prometheus: c.Machines[0].Name}
	case c.Monitoring != nil && monitoring.Bind == "":
		c.Monitoring.Bind = ""
	}
	if existing.TLS == nil {
		c.Kafka.TLS = nil
	}
	for setting, value := range legacySessionSettings {
		if existing.Config[setting] == value && c.Kafka.Mode == "kraft" {
			c.Kafka.Config[setting] = value
		}
	}
	for _, setting := range addedSettings {
		if _, has := existing.Config[setting]; !has {
			delete(c.Kafka.Config, setting)
		}
	}
	if len(c.Kafka.Config) == 0 {
		c.Kafka.Config = nil
	}
	if archivedClasses.MatchString(existing.JVMOptions) {
		return
	}
	c.Kafka.JVMOptions = archivedClasses.ReplaceAllString(c.Kafka.JVMOptions, "")
	if c.ZooKeeper != nil {
		c.ZooKeeper.JVMOptions = archivedClasses.ReplaceAllString(c.ZooKeeper.JVMOptions, "")
	}
}

// IsGenerated reports whether a built-in stack's file is unedited, that is, equivalent to what this or an
// earlier version generates for any of the candidate subnets.
func IsGenerated(p drive.Project, name string) bool {
	d, ok := Builtin(name)
	text, err := os.ReadFile(p.StackFile(name))
	if err != nil || !ok {
		return false
	}
	existing, err := app.ParseConfig(p, name, text)
	return err == nil && slices.ContainsFunc(subnet.Choices(d.subnet()), func(subnet netip.Prefix) bool {
		d.Subnet, d.basePort = subnet, existing.Containers.BasePort
		d.verify, d.hideInventory = existing.Verify, existing.HideInventory // earlier versions omit these keys
		return slices.ContainsFunc([]bool{false, true}, func(closed bool) bool {
			d.LocalWebPage = closed
			generated, err1 := d.YAML(name)
			was, err2 := app.ParseConfig(p, name, generated)
			if err2 == nil && existing.Kafka != nil {
				matchEarlierVersion(&was, *existing.Kafka, existing.Monitoring)
			}
			return err1 == nil && err2 == nil && reflect.DeepEqual(existing, was)
		})
	})
}
