// Package adminpool creates the admin clients of declared clusters, which reach the brokers directly or through SSH and
// authenticate with the brokers' own credentials.
//
// This package is not part of weir's public API.
package adminpool

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"sync"
	"time"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/network"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// DescribeTimeout limits a read-only request to the cluster. Running brokers respond within milliseconds, and
// the user should find out quickly if the cluster is down.
const DescribeTimeout = 8 * time.Second

// LimitDescribe returns a context that expires after the scaled [DescribeTimeout].
func LimitDescribe(ctx context.Context) (context.Context, context.CancelFunc) {
	return timeout.LimitTo(ctx, DescribeTimeout, "no broker responded within")
}

// Broker locates a broker and its credentials.
type Broker struct {
	// Address is host:port.
	Address string
	// Host is the broker's machine, which tunnels to Address if that is not directly reachable.
	Host remote.Host
	// Properties is the path of the file on Host that has the inter-broker credentials, or "" if none are required.
	Properties string
}

// Cache holds one admin client per cluster, so that the cluster's resources share connections. The zero value is
// ready to use.
type Cache struct {
	mu   sync.Mutex
	open map[[sha256.Size]byte]*cluster.Admin
	// unshared holds the clients that each serve one change.
	unshared []*cluster.Admin
}

// Close closes all clients.
func (c *Cache) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	for _, a := range slices.AppendSeq(c.unshared, maps.Values(c.open)) {
		errs = append(errs, a.Close())
	}
	return errors.Join(errs...)
}

// Clients creates admin clients. All fields are required.
type Clients struct {
	Fleet *fleet.Fleet
	// Direct dials brokers without a tunnel.
	Direct remote.Dialer
	// Network holds the routes and the idle connections.
	Network *network.Network
	Cache   *Cache
}

// Admin returns the cluster's admin client, which the cache closes.
//
// zookeeper lists the ensemble's client addresses and chroot is the cluster's path in ZooKeeper. They are used
// for Kafka versions whose brokers do not support admin requests.
func (c Clients) Admin(version kafka.Version, brokers []Broker, zookeeper []string, chroot string) (*cluster.Admin, error) {
	text, err := json.Marshal([]any{version.Name, version.Protocol.String(), version.Features, brokers, zookeeper, chroot})
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(text) // keep secrets out of map keys
	c.Cache.mu.Lock()
	defer c.Cache.mu.Unlock()
	if a := c.Cache.open[key]; a != nil {
		return a, nil
	}
	a, err := c.newAdmin(version, brokers, zookeeper, chroot, nil)
	if err != nil {
		return nil, err
	}
	if c.Cache.open == nil {
		c.Cache.open = map[[sha256.Size]byte]*cluster.Admin{}
	}
	c.Cache.open[key] = a
	return a, nil
}

// ForChange returns an admin client for a change that may enable or disable authentication. If choose is
// not nil, calling it selects a listener that is available on all brokers.
func (c Clients) ForChange(version kafka.Version, now kafka.Declaration, previous []kafka.Declaration) (admin *cluster.Admin, choose func(context.Context), err error) {
	spec := now.Spec
	secured := spec // the spec, current or previous, that has an mTLS listener
	unchanged := len(previous) > 0
	for _, was := range previous {
		old := was.Spec
		if old.Security != nil && secured.Security == nil {
			secured = old
		}
		unchanged = unchanged && (old.Security == nil) == (spec.Security == nil) && (old.Security == nil || old.Security.Stage == spec.Security.Stage)
	}
	if secured.Security == nil || unchanged {
		admin, err = c.Admin(version, brokersOf(now, spec), spec.ZooKeeper, spec.Chroot)
		return admin, nil, err
	}
	changing := &login.TransitionDialer{
		Open: strconv.Itoa(spec.BaseListener().Port), Secured: strconv.Itoa(secured.TLS.BrokersPort),
		Controllers: [2]string{strconv.Itoa(kafka.DefaultControllerPort), strconv.Itoa(kafka.DefaultControllersPort)},
	}
	for _, b := range spec.Brokers {
		changing.Brokers = append(changing.Brokers, b.Address)
	}
	// The client is not shared, because the dialer tracks the progress of one change.
	if admin, err = c.newAdmin(version, brokersOf(now, secured), spec.ZooKeeper, spec.Chroot, changing, c.controllerSources(append([]kafka.Declaration{now}, previous...))...); err != nil {
		return nil, nil, err
	}
	c.Cache.mu.Lock()
	defer c.Cache.mu.Unlock()
	c.Cache.unshared = append(c.Cache.unshared, admin)
	return admin, changing.SelectListener, nil
}

// brokersOf returns the declared brokers, at the listener and with the credentials that they have in another spec.
func brokersOf(d kafka.Declaration, listeners kafka.Spec) (all []Broker) {
	for _, b := range d.Spec.Brokers {
		all = append(all, Broker{Address: listeners.ClientAddress(b), Host: d.Hosts[b.Machine], Properties: listeners.LoginFrom()})
	}
	return all
}

// controllerSources returns the machines of the dedicated controllers, which get their certificates before any broker
// does when authentication is enabled. A departing controller keeps its certificate after all others have lost theirs.
func (c Clients) controllerSources(declarations []kafka.Declaration) (all []login.Machine) {
	listed := map[string]bool{}
	for _, d := range declarations {
		for _, controller := range d.Spec.Controllers {
			if !listed[controller.Machine] {
				listed[controller.Machine] = true
				all = append(all, login.Machine{Runner: c.Fleet.Pool.On(d.Hosts[controller.Machine]), Config: d.Spec.ControllerFile()})
			}
		}
	}
	return all
}

func (c Clients) newAdmin(version kafka.Version, brokers []Broker, zookeeper []string, chroot string, changing *login.TransitionDialer, more ...login.Machine) (admin *cluster.Admin, _ error) {
	var bootstrap []string
	var machines []remote.Runner
	defer func() {
		if admin != nil {
			admin.Machines().All = machines
		}
	}()
	for _, b := range brokers {
		bootstrap, machines = append(bootstrap, b.Address), append(machines, c.Fleet.Pool.On(b.Host))
	}
	dialer := c.Dialer(brokers)
	if sources := c.CredentialSources(brokers); len(sources) > 0 {
		_, port, err := net.SplitHostPort(brokers[0].Address)
		if err != nil {
			return nil, err
		}
		if path.Base(sources[0].Config) == kafka.LoginFile {
			custom := login.NewCustomDialer(dialer, port, sources...)
			return cluster.NewAdmin(bootstrap, version, c.Network.Brokers(custom, network.Operator), nil)
		}
		operator := login.Dialer{Dialer: dialer, Operator: login.NewOperator(append(sources, more...)...), Ports: []string{port, strconv.Itoa(kafka.DefaultControllersPort)}}
		dialer = c.Network.Brokers(operator, network.Operator)
		if changing != nil { // it keeps no idle connections, because the listener changes
			changing.Dialer = operator
			dialer = changing
		}
	} else {
		dialer = c.Network.Brokers(dialer, network.Plaintext)
	}
	if !version.Features.Has(kafka.ZooKeeperMode) {
		return cluster.NewAdmin(bootstrap, version, dialer, nil)
	}
	return cluster.NewAdmin(bootstrap, version, dialer, &registry.Registry{ZooKeeper: zookeeper, Chroot: chroot, Dialer: dialer, Tool: registry.ToolOn(machines...)})
}

// CredentialSources returns the machines whose credentials weir authenticates with, or nil if the cluster is
// unauthenticated.
func (c Clients) CredentialSources(brokers []Broker) (all []login.Machine) {
	for _, b := range brokers {
		if b.Properties != "" {
			all = append(all, login.Machine{Runner: c.Fleet.Pool.On(b.Host), Config: b.Properties})
		}
	}
	return all
}

// Dialer returns a dialer that reaches the brokers directly or through an SSH tunnel.
func (c Clients) Dialer(brokers []Broker) remote.Dialer {
	var tunnels []remote.Tunnel
	var hosts []remote.Host
	for _, b := range brokers {
		hosts, tunnels = append(hosts, b.Host), append(tunnels, c.Fleet.Pool.On(b.Host))
	}
	return c.Network.Via(remote.Direct(c.Direct, nil, hosts...), tunnels...)
}
