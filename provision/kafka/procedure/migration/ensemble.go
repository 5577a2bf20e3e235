package migration

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/timeout"
)

// ensemble is the ZooKeeper ensemble of the cluster being migrated.
type ensemble struct{ registry.Registry }

// controllerZnode is the content of /controller, which names the active controller. A KRaft controller's znode
// remains after the controller stops, and ZooKeeper-mode brokers do not elect a new one while it exists.
type controllerZnode struct {
	Broker int32 `json:"brokerid"`
	// Epoch is the KRaft controller epoch. It is -1 or absent if a ZooKeeper-mode broker is the controller.
	Epoch *int64 `json:"kraftControllerEpoch"`
}

func (h controllerZnode) kraft() bool { return h.Epoch != nil && *h.Epoch >= 0 }

// checkpoint is the content of /migration, in which the KRaft controllers record the metadata offset they have
// synchronized.
type checkpoint struct {
	Offset int64 `json:"kraft_metadata_offset"`
}

// readController reads the /controller znode.
func (e ensemble) readController(conn *zk.Conn) (h controllerZnode, err error) {
	err = e.Read(conn, &h, "controller")
	return h, err
}

// Successor returns the ID of the KRaft controller that has taken over from the ZooKeeper-mode controller.
// known is false if none has.
func Successor(ctx context.Context, r registry.Registry) (id int32, known bool) {
	e := ensemble{r}
	err := e.WithSession(ctx, func(conn *zk.Conn) error {
		h, err := e.readController(conn)
		id, known = h.Broker, h.kraft()
		return err
	})
	return id, known && err == nil
}

// errNotTakenOver means that the KRaft controllers have not started the migration, because they wait for all
// brokers to register first.
var errNotTakenOver = errors.New("the metadata has not been migrated yet")

// checkCopied returns an error until the KRaft controllers are active and have copied all metadata.
func (e ensemble) checkCopied(ctx context.Context) error {
	return e.WithSession(ctx, func(conn *zk.Conn) error {
		h, err := e.readController(conn)
		if err != nil {
			return err
		}
		if !h.kraft() {
			return fmt.Errorf("%w: broker %d remains the active controller until all brokers have registered with the KRaft controllers", errNotTakenOver, h.Broker)
		}
		p := checkpoint{Offset: -1}
		if err := e.Read(conn, &p, "migration"); err != nil {
			return err
		}
		if p.Offset < 0 {
			return errors.New("the KRaft controllers are still copying the metadata from ZooKeeper")
		}
		return nil
	})
}

// clusterID returns the Kafka cluster ID.
func (e ensemble) clusterID(ctx context.Context) (string, error) {
	var is struct {
		ID string `json:"id"`
	}
	err := e.WithSession(ctx, func(conn *zk.Conn) error { return e.Read(conn, &is, "cluster", "id") })
	if err == nil && is.ID == "" {
		err = errors.New("no cluster id found in ZooKeeper")
	}
	return is.ID, err
}

// registered returns the brokers that are registered in ZooKeeper, which excludes brokers in KRaft mode.
func (e ensemble) registered(ctx context.Context) (all map[int32]bool, err error) {
	v := cluster.View{Brokers: map[int32]string{}}
	err = e.WithSession(ctx, func(conn *zk.Conn) error { return e.Brokers(conn, &v) })
	all = map[int32]bool{}
	for id := range v.Brokers {
		all[id] = true
	}
	return all, err
}

// electionTimeout is how long to wait for a broker to become the controller. Every broker tries to become the
// controller as soon as the /controller znode is deleted.
const electionTimeout = time.Minute

// release hands the cluster back to the ZooKeeper-mode brokers after the KRaft controllers have stopped, and
// returns the broker that becomes the controller, or -1 if no broker is running. It is idempotent.
//
// It deletes the /migration znode first. Otherwise, new controllers would treat their empty metadata as
// authoritative and delete the cluster's topics (KAFKA-17146).
func (e ensemble) release(ctx context.Context) (controller int32, err error) {
	err = e.WithSession(ctx, func(conn *zk.Conn) error {
		h, err := e.readController(conn)
		if err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		if h.kraft() {
			if err := e.bumpEpoch(conn, *h.Epoch); err != nil {
				return err
			}
		}
		if err := e.drop(conn, "migration"); err != nil || !h.kraft() {
			return err
		}
		return e.drop(conn, "controller")
	})
	if err != nil {
		return -1, err
	}
	err = rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), func(ctx context.Context) error {
		return e.WithSession(ctx, func(conn *zk.Conn) error {
			h, err := e.readController(conn)
			switch controller = h.Broker; {
			case errors.Is(err, zk.ErrNoNode):
				if v := (cluster.View{Brokers: map[int32]string{}}); e.Brokers(conn, &v) == nil && len(v.Brokers) == 0 {
					controller, err = -1, nil
				}
			case err == nil && h.kraft():
				err = errors.New("no broker has become the controller yet")
			}
			return err
		})
	}, nil)
	return controller, err
}

// bumpEpoch raises the controller epoch in ZooKeeper above the KRaft controller's. Otherwise the next
// controller could not elect leaders for the partitions that the KRaft controller changed (KAFKA-20488).
func (e ensemble) bumpEpoch(conn *zk.Conn, epoch int64) error {
	at := e.Path("controller_epoch")
	text, stat, err := conn.Get(at)
	if err != nil {
		return fmt.Errorf("%s: %w", at, err)
	}
	is, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 32)
	if err != nil {
		return fmt.Errorf("%s: expected a number, got %.40q", at, text)
	}
	if is > epoch {
		return nil
	}
	if _, err = conn.Set(at, []byte(strconv.FormatInt(epoch+1, 10)), stat.Version); err != nil {
		return fmt.Errorf("%s: %w", at, err)
	}
	return nil
}

// drop deletes a znode if it exists.
func (e ensemble) drop(conn *zk.Conn, path ...string) error {
	const anyVersion = -1
	err := conn.Delete(e.Path(path...), anyVersion)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return fmt.Errorf("%s: %w", e.Path(path...), err)
	}
	return nil
}
