package doctor

import (
	"context"
	_ "embed"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

//go:embed empty_dirs.sh
var emptyDirsScript string

// EmptyDirs records a problem for each empty log directory of an installed broker that is down, because starting that
// broker rebuilds its replicas. A wrong mount and a lost quorum have their own fixes, so it skips those.
func (r *Report) EmptyDirs(ctx context.Context, s *opsconn.Session, machines []status.Machine) {
	if r.quorumLost() {
		return
	}
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	found := parallel.Map(machines, func(m status.Machine) []string {
		down := func(v status.Service) bool {
			return v.Component == inventory.KafkaService && v.Load == "loaded" && (v.Down() || v.CrashLooping())
		}
		if !slices.ContainsFunc(m.Services, down) || slices.Contains(r.wrongMounts, m.Name) {
			return nil
		}
		return emptyDirs(ctx, s.On(m.Name), s.Cluster.Kafka.LogDirs(m.Name))
	})
	for i, m := range machines {
		for _, dir := range found[i] {
			r.add("machine", m.Name, Bad, "the log directory "+dir+" is empty or missing",
				"run `ops repair`, which shows the replicas that it will rebuild and prompts (docs/data.md#a-lost-disk)")
		}
	}
}

// emptyDirs returns the directories that are known to have no data. Other checks report a machine that does not respond.
func emptyDirs(ctx context.Context, on remote.Runner, dirs []string) []string {
	out, _ := on.Run(ctx, remote.Script{
		Step: "look for empty log directories", Text: "set -- " + remote.QuoteAll(dirs...) + "\n" + emptyDirsScript, Root: true, Limit: 64 << 10,
	})
	lines := strings.Split(string(out.Stdout), "\n")
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return dir == "" || !slices.Contains(lines, dir) })
}
