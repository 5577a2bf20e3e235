package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// machineTimeout bounds connecting to one machine and running a script as root.
	machineTimeout = 12 * time.Second
	// clusterTimeout bounds the concurrent metadata requests to all brokers.
	clusterTimeout = 8 * time.Second
)

// Files checks the local files that are needed to connect to the machines over SSH. If the files are generated
// along with the machines, generatedHint is the fix to suggest; otherwise it is empty.
func (r *Report) Files(c inventory.Cluster, generatedHint string) {
	seen := map[string]bool{}
	for _, m := range c.Machines {
		for h := &m.Host; h != nil; h = h.Jump {
			r.file(seen, "key", h.PrivateKeyFile, cmp.Or(generatedHint, "put the private key at this path, or correct ssh.privateKeyFile in the stack file"))
			r.file(seen, "known hosts", h.KnownHosts, cmp.Or(generatedHint, "connect to each machine once with ssh to verify and save its host key, or set ssh.knownHosts to a file that has the host keys"))
			r.file(seen, "passphrase", h.PassphraseFile, "write the key's passphrase to this file and make it readable only by your user")
			if h.Agent && h.AgentSocket == "" && os.Getenv("SSH_AUTH_SOCK") == "" && !seen["agent"] {
				seen["agent"] = true
				r.add("computer", "ssh agent", Bad, "the stack uses an SSH agent, but $SSH_AUTH_SOCK is not set", `start an agent and add your key: eval "$(ssh-agent)"; ssh-add`)
			}
		}
	}
}

func (r *Report) file(seen map[string]bool, what, paths, fix string) {
	for _, path := range remote.Paths(paths) {
		if !seen[path] {
			seen[path] = true
			r.readable(what, path, fix)
		}
	}
}

func (r *Report) readable(what, path, fix string) {
	f, err := os.Open(path)
	if err == nil {
		_ = f.Close()
	}
	r.Check("computer", what, err, path, fix)
}

// Machines checks machines of the session concurrently and records the findings in order. If explain is not nil,
// it supplies the hint for an unreachable machine.
func (r *Report) Machines(ctx context.Context, s *opsconn.Session, machines []inventory.Machine, explain func(ctx context.Context, machine string) string) {
	found := parallel.Map(machines, func(m inventory.Machine) (found Report) {
		ctx, cancel := timeout.Limit(ctx, machineTimeout)
		defer cancel()
		found.machine(ctx, s, m.Name, explain)
		return found
	})
	for _, f := range found {
		r.Findings = append(r.Findings, f.Findings...)
	}
}

// rootText prints the effective user ID and the name of the init process.
const rootText = "id -u\ncat /proc/1/comm\n"

func (r *Report) machine(ctx context.Context, s *opsconn.Session, name string, explain func(context.Context, string) string) {
	if _, err := s.Machine(ctx, name); err != nil {
		fix, why := "", hint.Message(err)
		var failed *remote.ConnectError
		if errors.As(err, &failed) {
			fix, why = failed.Hint, failed.Address+": "+failed.Err.Error()
		}
		if _, unreachable := errors.AsType[*remote.UnreachableError](err); unreachable && fix != "" && !errors.Is(err, remote.ErrDropped) {
			fix += "; " + fleet.ReplacementHint(name)
		}
		if explain != nil {
			if more := explain(ctx, name); more != "" {
				fix = more
			}
		}
		if fix == "" {
			fix = "check that the machine is up, sshd is running and no firewall blocks the connection"
		}
		r.add("machine", name, Bad, why, fix)
		return
	}
	out, err := s.Run(ctx, name, remote.Script{Step: "become root", Text: rootText, Root: true, Limit: 1 << 10})
	if sudo, refused := errors.AsType[*remote.SudoError](err); refused {
		r.add("machine", name, Bad, sudo.Cause(), sudo.Hint())
		return
	}
	if err != nil {
		r.add("machine", name, Bad, remote.Reason(err), "log in with `ops ssh "+name+"`, and check that you can run a command as root")
		return
	}
	id, boot, _ := strings.Cut(strings.TrimSpace(string(out.Stdout)), "\n")
	switch {
	case id != "0":
		r.add("machine", name, Bad, fmt.Sprintf("privileged scripts run as uid %.20q instead of root", id), "check the sudo configuration on the machine")
	case boot != "systemd":
		r.add("machine", name, Bad, fmt.Sprintf("the init process is %.20q, but systemd is required", boot), "use a machine that runs systemd")
	default:
		r.add("machine", name, OK, "reachable, root access, systemd", "")
	}
}

// Cluster checks that the brokers respond, have the expected cluster ID and have an active controller.
func (r *Report) Cluster(ctx context.Context, s *opsconn.Session, k *status.Kafka) {
	if k == nil {
		r.add("cluster", "brokers", Skipped, "no brokers are declared", "")
		return
	}
	ctx, cancel := timeout.Limit(ctx, clusterTimeout)
	defer cancel()
	id, err := s.VerifyClusterID(ctx)
	var wrong *opsconn.WrongClusterError
	switch {
	case errors.As(err, &wrong):
		r.add("cluster", "id", Bad, hint.Message(err), "check that the addresses belong to this cluster; if it was recreated on purpose, record its new id with `ops up`")
	case err != nil && r.blocked == allowTunnelFirst:
		r.add("cluster", "brokers", Bad, "cannot be checked from this host", r.blocked)
	case err != nil && len(r.fullDisks) > 0:
		found, _ := hint.Split(hint.Message(err))
		r.add("cluster", "brokers", Bad, found, freeDiskFirst)
	case err != nil:
		r.add("cluster", "brokers", Bad, hint.Message(err), "check which services are running with `ops status`, then look for errors with `ops logs`")
	default:
		r.brokers(*k, id)
		r.controllers(s, k.Quorum())
	}
}

// brokers reports that the cluster responds, and which brokers are missing. The checks of the machines and the services
// report the cause of a missing broker.
func (r *Report) brokers(k status.Kafka, id string) {
	found := "responding"
	if id != "" { // brokers before 0.10.1 have no cluster ID
		found += "; cluster id " + id
	}
	var missing []string
	for _, b := range k.Brokers {
		if !b.Answers || !b.Registered {
			missing = append(missing, b.Machine)
		}
	}
	if len(missing) == 0 {
		r.add("cluster", "brokers", OK, found, "")
		return
	}
	r.Advise("cluster", "brokers", fmt.Sprintf("%d of %d %s; no broker on %s", len(k.Brokers)-len(missing), len(k.Brokers), found, phrase.List(missing)),
		"to see the affected topics, run `ops status`")
}

// controllers reports the active controller, or why none was found. It never suggests starting a
// controller that is running or whose state is unknown.
func (r *Report) controllers(s *opsconn.Session, q opsconn.QuorumStatus) {
	if !s.ExpectsLeader() || r.quorumLost() { // a leader without a majority takes a few seconds to resign
		return
	}
	if q.Quorum != nil {
		r.add("cluster", "controllers", OK, fmt.Sprintf("node %d is the active controller", q.Leader()), "")
		return
	}
	fix := "find out why no controller wins the election with `ops logs`"
	switch {
	case len(r.fullDisks) > 0:
		fix = freeDiskFirst
	case q.Leaderless && len(q.Down) > 0:
		fix = "find out why the controller is down with `ops logs " + strings.Join(q.Down, " ") + "`"
	case r.blocked != "":
		fix = r.blocked
	case q.FollowsUndeclared:
		fix = "to finish the change, run `ops up`"
	case !q.Leaderless:
		fix = "check the network path to " + strings.Join(q.Unresponsive, ", ") + ", then rerun `ops doctor`"
	}
	r.add("cluster", "controllers", Bad, q.Problem(), q.Details()+"; "+fix)
}

// freeDiskFirst is the fix of a problem that a full disk may have caused.
const freeDiskFirst = "free the disk first, as described above"

// Disks records a problem for each full data directory.
func (r *Report) Disks(found status.Status) {
	full := found.Full()
	r.fullDisks = slices.Sorted(maps.Keys(full))
	for _, name := range r.fullDisks {
		for _, d := range full[name] {
			r.add("machine", name, Bad, fmt.Sprintf("disk is full: %s has %s free of %s", d.Path, table.Bytes(d.FreeBytes), table.Bytes(d.TotalBytes)), found.FullDiskHint(name, d))
		}
	}
}
