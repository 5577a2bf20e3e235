package orphan

import (
	"cmp"
	"context"
	_ "embed"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

var (
	//go:embed list.sh
	listScript string

	// These admit only characters that are safe in a printed command. replicaName excludes the suffixes -delete, -future and -stray.
	replicaName   = regexp.MustCompile(`^([\w.-]+)-(\d{1,9})$`)
	validID       = regexp.MustCompile(`^[\w-]{22}$`)
	connectString = regexp.MustCompile(`^([\w.:,\[\]-]+)(/[\w./-]*)?$`)
)

// replica is a partition's directory on a broker.
type replica struct {
	machine, dir, topicID string
	broker, partition     int32
}

// listing holds the replicas of the brokers that are in ZooKeeper mode.
type listing struct {
	// ensemble is their zookeeper.connect. It has no addresses if there is no such broker.
	ensemble registry.Registry
	machines []string
	// clusterIDs lists the distinct ids in their log directories.
	clusterIDs []string
	byTopic    map[string][]replica
	// err is the error of the first machine that could not be read.
	err error
}

func list(ctx context.Context, admin *cluster.Admin) listing {
	l := listing{ensemble: registry.Registry{Dialer: admin.Access().Dialer}, byTopic: map[string][]replica{}}
	if !admin.Version().Features.Has(kafka.ZooKeeperMode) || admin.Version().UsesKRaft() {
		return l
	}
	machines := admin.Machines().All
	results, errs := parallel.Try(machines, func(on remote.Runner) (remote.Result, error) {
		return on.Run(ctx, remote.Script{Step: "list the replica directories", Text: "unit=" + kafka.Unit + "\n" + listScript, Root: true})
	})
	for i, on := range machines {
		l.add(on.Machine(), string(results[i].Stdout))
	}
	l.err = cmp.Or(errs...)
	return l
}

func (l *listing) add(machine, output string) {
	number := func(text string) int64 { n, _ := strconv.ParseInt(text, 10, 64); return n }
	var broker int32
	for _, line := range slices.Sorted(strings.Lines(output)) {
		switch f := strings.Split(strings.TrimSuffix(line, "\n"), "\t"); {
		case f[0] == "broker" && len(f) == 3:
			broker, l.machines = int32(number(f[1])), append(l.machines, machine)
			if m := connectString.FindStringSubmatch(f[2]); m != nil {
				l.ensemble.ZooKeeper, l.ensemble.Chroot = strings.Split(m[1], ","), strings.TrimSuffix(m[2], "/")
			}
		case f[0] == "cluster" && len(f) == 2 && validID.MatchString(f[1]) && !slices.Contains(l.clusterIDs, f[1]):
			l.clusterIDs = append(l.clusterIDs, f[1])
		case f[0] == "replica" && len(f) == 3:
			if m := replicaName.FindStringSubmatch(path.Base(f[1])); m != nil && m[1] != "__cluster_metadata" {
				l.byTopic[m[1]] = append(l.byTopic[m[1]], replica{
					machine: machine, dir: f[1], topicID: validID.FindString(f[2]),
					broker: broker, partition: int32(number(m[2])),
				})
			}
		}
	}
}
