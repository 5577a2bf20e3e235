package recovery

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/data/storage"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// BackupFile returns the path of the archive of a survivor's metadata, on the survivor's machine.
func (p *Plan) BackupFile(n *NodeState) string {
	return fmt.Sprintf("%s/node-%d-epoch-%d-offset-%d.tar.gz", p.cluster.backupDir, n.ID, n.Log.Epoch, n.Log.EndOffset)
}

// backupScript omits the index files, which Kafka rebuilds. Only root may read the archive, because the metadata
// includes SCRAM credentials.
const backupScript = prelude + `file=%s
mkdir -p -m 0700 -- "${file%%/*}"
cd %s
umask 077
find meta.properties ` + metadataLogDir + ` -type f ! -name '*index' ! -name '*.part' ! -name '*.deleted' | tar -czf "$file.$$" -T -
sync -- "$file.$$"
mv -f -- "$file.$$" "$file"
`

// backUp archives the metadata of every survivor. The logs do not change while the quorum has no leader.
func (r *run) backUp(ctx context.Context) error {
	return parallel.Each(r.survivors(), func(n *NodeState) error {
		text := fmt.Sprintf(backupScript, remote.Quote(r.BackupFile(n)), remote.Quote(n.disk.Dir))
		if _, err := n.disk.Machine.Run(ctx, remote.Script{Step: "back up the metadata", Text: text, Root: true}); err != nil {
			return err
		}
		r.Step(n.Machine, "saved the metadata to "+r.BackupFile(n))
		return nil
	})
}

// checkUnchanged returns an error if a survivor's log has grown since it was inspected, which takes a leader.
func (p *Plan) checkUnchanged(ctx context.Context) error {
	return parallel.Each(p.survivors(), func(n *NodeState) error {
		now, err := p.cluster.observe(ctx, n.Node)
		if err == nil && now.Log.ActiveSegment() != n.dir.Log.ActiveSegment() {
			err = fmt.Errorf("the metadata log of %s changed after it was inspected, so the quorum may have a leader again", n)
		}
		return err
	})
}

// epochGap separates the new epoch from all known ones. The lost voters may have held elections that no survivor saw.
// If one of them comes back, the higher epoch makes it follow the new leader instead of overwriting the new log.
const epochGap = 1000

func (p *Plan) newEpoch() int32 {
	var highest int32
	for _, n := range p.survivors() {
		highest = max(highest, n.Log.Epoch, n.dir.Log.ElectionEpoch)
	}
	return highest + epochGap
}

// stagedLogDir receives a copy of the source's log. In combined mode, a broker would fail to start with a leftover
// directory of any other name, but it skips all partitions of the metadata topic (LogManager.loadLogs).
const stagedLogDir = "__cluster_metadata-1"

// lockDataDir makes a resumed run wait for a script that a killed run left behind. Kafka's user owns the directory and
// can put symbolic links in it, so every change within it goes through as_user.
const lockDataDir = `mkdir -p -- "$dir"
cd "$dir"
exec 9<.
flock 9
chown "$user:" .
as_user() {
  if [ "$(id -un)" = "$user" ]; then "$@"; else setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups -- "$@"; fi
}
`

const stageScript = prelude + "dir=%s user=%s\n" + lockDataDir + `as_user rm -rf ` + stagedLogDir + `
as_user mkdir -m 0750 ` + stagedLogDir + `
as_user tar -xzf - -C ` + stagedLogDir + ` --strip-components=1 --exclude=quorum-state ` + metadataLogDir + "\n"

// maxArchiveBytes limits the compressed metadata that passes through memory. Kafka retains 100 MB of it by default,
// plus an active segment of up to 1 GB.
const maxArchiveBytes = 1 << 30

// stageSourceLog copies the source's backup to the seed.
func (r *run) stageSourceLog(ctx context.Context, user string) error {
	archive, err := r.Source.disk.Machine.Run(ctx, remote.Script{
		Step: "download the metadata", Text: prelude + "cat -- " + remote.Quote(r.BackupFile(r.Source)) + "\n", Root: true, Limit: maxArchiveBytes,
	})
	if err != nil {
		return err
	}
	_, err = r.Seed.disk.Machine.Run(ctx, remote.Script{
		Step: "upload the metadata", Text: fmt.Sprintf(stageScript, remote.Quote(r.Seed.disk.Dir), remote.Quote(user)), Root: true, Stdin: bytes.NewReader(archive.Stdout),
	})
	return err
}

// commitScript adds the VotersRecord as a separate segment, so that a rename makes it visible. Kafka would delete
// that segment if the previous one ended with a partial batch. The checkpoint comes first and meta.properties last:
// a node that can start with the new voter set always has a checkpoint. Syncing the file system also protects the
// records that a killed broker left in the page cache.
const commitScript = prelude + "dir=%s user=%s log=%s active=%s valid=%d segment=%s batch=%s checkpoint=%s identity=%s\n" + lockDataDir + `umask 027
put() { as_user tee -- "$1.tmp" >/dev/null; as_user "${weir_sync:-sync}" -- "$1.tmp"; as_user mv -fT -- "$1.tmp" "$1"; }
if [ -n "$checkpoint" ]; then put "$checkpoint"; fi
as_user truncate -s "$valid" -- "$log/$active"
sync -f .
printf %%s "$batch" | base64 -d | put "$log/$segment"
if [ "$log" != ` + metadataLogDir + ` ]; then
  as_user rm -rf ` + metadataLogDir + `
  as_user mv -T -- "$log" ` + metadataLogDir + `
fi
sync -f .
if [ ! -f meta.properties ]; then printf %%s "$identity" | put meta.properties; fi
sync -f .
`

// replaceVoters gives the stopped seed the source's log, followed by a VotersRecord that names only the seed.
func (r *run) replaceVoters(ctx context.Context) error {
	seed, log, user := r.Seed, metadataLogDir, r.Seed.dir.User
	if r.NeedsInstall() {
		user = r.Source.dir.User
		if err := r.createUser(ctx); err != nil {
			return err
		}
	}
	if seed != r.Source {
		log = stagedLogDir
		if err := r.stageSourceLog(ctx, user); err != nil {
			return err
		}
		r.Step(seed.Machine, "copied the metadata log of "+r.Source.String())
	}
	directory, err := seed.directoryID()
	if err != nil {
		return err
	}
	epoch, end := r.newEpoch(), r.Source.Log.EndOffset
	batch := votersBatch(adminapi.Voter{ID: seed.ID, Directory: directory, Listener: r.listener, Host: seed.host, Port: r.port}, end, epoch, time.Now())
	saved, err := checkpoint{Epoch: epoch, Lost: idsOf(filter(r.Nodes, isLost)), Degraded: r.degraded}.encode(r.named)
	if err != nil {
		return err
	}
	checkpointFile := storage.RecoveryFile
	if r.NeedsInstall() { // ops up continues from here, and a checkpoint would make it refuse
		checkpointFile, saved = "", ""
	}
	identity := fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\ndirectory.id=%s\n", r.Source.dir.Cluster, seed.ID, directory)
	text := fmt.Sprintf(commitScript, remote.Quote(seed.disk.Dir), remote.Quote(user), log, remote.Quote(r.Source.dir.Log.ActiveSegment().Name), r.Source.Log.validBytes,
		fmt.Sprintf("%020d.log", end), remote.Quote(base64.StdEncoding.EncodeToString(batch)), remote.Quote(checkpointFile), remote.Quote(identity))
	if _, err := seed.disk.Machine.Run(ctx, remote.Script{Step: "replace the voter set", Text: text, Root: true, Stdin: strings.NewReader(saved)}); err != nil {
		return err
	}
	r.Step(seed.Machine, fmt.Sprintf("made node %d the only voter, at epoch %d", seed.ID, epoch))
	return nil
}

// directoryID returns the id of the node's metadata directory, or a new id if the directory is not formatted.
func (n *NodeState) directoryID() (adminapi.DirectoryID, error) {
	if n.dir.Formatted {
		return adminapi.ParseDirectoryID(n.dir.Directory)
	}
	var id adminapi.DirectoryID
	_, err := rand.Read(id[:])
	id[0] &= 0x7f // Kafka's tools take an id that starts with a hyphen for a flag
	return id, err
}

// createUser creates Kafka's user on a reinstalled seed, as ops up would, so that the user can own the metadata.
func (r *run) createUser(ctx context.Context) error {
	on := r.Seed.disk.Machine
	want := machine.State{
		Cluster: r.cluster.name, Component: kafka.Component, Machine: r.Seed.Machine,
		Users: []machine.User{{Name: r.Source.dir.User, Home: r.Source.dir.UserHome}},
	}
	is, err := machine.Observe(ctx, on, want)
	if err != nil {
		return err
	}
	if err := machine.Refuse(r.Seed.Machine, want, is); err != nil || is.Users[r.Source.dir.User] {
		return err
	}
	return machine.Apply(ctx, on, machine.Diff(r.Seed.Machine, want, is), machine.Stage, nil, nil)
}
