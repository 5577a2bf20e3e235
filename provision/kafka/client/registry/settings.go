package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/parallel"
)

// settingsNode is the content of a znode under /config.
type settingsNode struct {
	Version int               `json:"version"`
	Config  map[string]string `json:"config"`
}

// allBrokers is the name of the znode with the cluster-wide settings.
const allBrokers = "<default>"

// BrokerSettings returns the dynamic settings by broker ID, and the cluster-wide ones under "".
func (r Registry) BrokerSettings(ctx context.Context) (map[string]map[string]string, error) {
	all := map[string]map[string]string{}
	return all, r.WithSession(ctx, func(conn *zk.Conn) error {
		names, err := r.children(conn, "config", "brokers")
		if err != nil {
			return err
		}
		nodes, errs := parallel.Try(names, func(name string) (node settingsNode, err error) {
			err = r.Read(conn, &node, "config", "brokers", name)
			return node, err
		})
		for i, name := range names {
			all[strings.TrimPrefix(name, allBrokers)] = nodes[i].Config
		}
		return errors.Join(errs...)
	})
}

// AlterBroker changes existing dynamic settings and notifies the brokers, as AdminZkClient.changeBrokerConfig does. It validates nothing.
func (r Registry) AlterBroker(ctx context.Context, of adminapi.Subject, c adminapi.Change) error {
	entity := "brokers/" + cmp.Or(of.Name, allBrokers)
	return r.WithSession(ctx, func(conn *zk.Conn) error {
		if r.migrating(conn) {
			return ErrMigrating
		}
		var node settingsNode
		text, stat, err := conn.Get(r.Path("config", entity))
		if errors.Is(err, zk.ErrNoNode) && len(c.Set) == 0 {
			return nil
		} else if err = cmp.Or(err, json.Unmarshal(text, &node)); err != nil {
			return err
		}
		next := map[string]string{}
		maps.Copy(next, node.Config)
		maps.Copy(next, c.Set)
		maps.DeleteFunc(next, func(name, _ string) bool { return slices.Contains(c.Unset, name) })
		text, _ = json.Marshal(settingsNode{node.Version, next}) // strings cannot fail
		if _, err := conn.Set(r.Path("config", entity), text, stat.Version); err != nil {
			return err
		}
		_, err = conn.Create(r.Path("config", "changes", "config_change_"), fmt.Appendf(nil, `{"version":2,"entity_path":%q}`, entity), zk.FlagSequence, zk.WorldACL(zk.PermAll))
		return err
	})
}
