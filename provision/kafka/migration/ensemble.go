package migration

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/registry"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// ensemble is the ZooKeeper of a cluster that is migrated.
type ensemble struct{ registry.Registry }

// holder is the active controller according to ZooKeeper. The znode of a KRaft controller stays when
// that ends, and brokers in ZooKeeper mode elect none while it is there.
type controllerZnode struct {
	Broker int32 `json:"brokerid"`
	// Epoch is that of KRaft's controller; -1, or missing, where a broker of ZooKeeper is it.
	Epoch *int64 `json:"kraftControllerEpoch"`
}

func (h controllerZnode) kraft() bool { return h.Epoch != nil && *h.Epoch >= 0 }

// progress is the znode in which KRaft's controllers record the position up to which they
// have copied.
type progress struct {
	Offset int64 `json:"kraft_metadata_offset"`
}

// holder reads who is the controller.
func (e ensemble) readController(conn *zk.Conn) (h controllerZnode, err error) {
	err = e.Read(conn, &h, "controller")
	return h, err
}

// Successor returns the controller of KRaft that has taken over from the brokers of ZooKeeper; known is
// false where none has.
func Successor(ctx context.Context, r registry.Registry) (id int32, known bool) {
	e := ensemble{r}
	err := e.WithSession(ctx, func(conn *zk.Conn) error {
		h, err := e.readController(conn)
		id, known = h.Broker, h.kraft()
		return err
	})
	return id, known && err == nil
}

// errNotTakenOver says that KRaft's controllers have not begun: they wait for all brokers first.
var errNotTakenOver = errors.New("the metadata is not copied yet")

// copied fails until KRaft's controllers have all metadata and are the ones that change it.
func (e ensemble) checkCopied(ctx context.Context) error {
	return e.WithSession(ctx, func(conn *zk.Conn) error {
		h, err := e.readController(conn)
		if err != nil {
			return err
		}
		if !h.kraft() {
			return fmt.Errorf("%w: broker %d is still the controller, until all brokers have registered with the new ones", errNotTakenOver, h.Broker)
		}
		p := progress{Offset: -1}
		if err := e.Read(conn, &p, "migration"); err != nil {
			return err
		}
		if p.Offset < 0 {
			return errors.New("the controllers copy the metadata from ZooKeeper")
		}
		return nil
	})
}

// clusterID is Kafka's id of the cluster.
func (e ensemble) clusterID(ctx context.Context) (string, error) {
	var is struct {
		ID string `json:"id"`
	}
	err := e.WithSession(ctx, func(conn *zk.Conn) error { return e.Read(conn, &is, "cluster", "id") })
	if err == nil && is.ID == "" {
		err = errors.New("the ensemble knows no id of the cluster")
	}
	return is.ID, err
}

// registered returns the brokers that are registered in ZooKeeper: those in KRaft mode are
// not among them.
func (e ensemble) registered(ctx context.Context) (all map[int32]bool, err error) {
	v := cluster.View{Brokers: map[int32]string{}}
	err = e.WithSession(ctx, func(conn *zk.Conn) error { return e.Brokers(conn, &v) })
	all = map[int32]bool{}
	for id := range v.Brokers {
		all[id] = true
	}
	return all, err
}

// electionTimeout bounds the wait for a broker to become the controller: each tries at
// once when the one before is gone.
const electionTimeout = time.Minute

// release gives the cluster back to ZooKeeper's brokers once KRaft's controllers have
// stopped: one of the brokers becomes the controller. It can be repeated.
//
// What is left of a migration goes first. With it, other controllers would take their
// empty metadata for the cluster's, and delete its topics (KAFKA-17146).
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
	err = rollout.Wait(ctx, timeout.Of(ctx, electionTimeout), func(ctx context.Context) error {
		return e.WithSession(ctx, func(conn *zk.Conn) error {
			h, err := e.readController(conn)
			if err == nil && h.kraft() {
				err = errors.New("no broker has become the controller yet")
			}
			controller = h.Broker
			return err
		})
	}, nil)
	return controller, err
}

// outrank has the next controller's epoch be above that of KRaft's: else it may not choose
// leaders where that one did (KAFKA-20488).
func (e ensemble) bumpEpoch(conn *zk.Conn, epoch int64) error {
	at := e.Path("controller_epoch")
	text, stat, err := conn.Get(at)
	if err != nil {
		return fmt.Errorf("%s: %w", at, err)
	}
	is, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 32)
	if err != nil {
		return fmt.Errorf("%s holds %.40q, want a number", at, text)
	}
	if is > epoch {
		return nil
	}
	if _, err = conn.Set(at, []byte(strconv.FormatInt(epoch+1, 10)), stat.Version); err != nil {
		return fmt.Errorf("%s: %w", at, err)
	}
	return nil
}

// drop removes a node, where there is one.
func (e ensemble) drop(conn *zk.Conn, path ...string) error {
	const anyVersion = -1
	err := conn.Delete(e.Path(path...), anyVersion)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return fmt.Errorf("%s: %w", e.Path(path...), err)
	}
	return nil
}
