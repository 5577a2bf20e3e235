package provider

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/infra/internal/carry"
	"weir/provision/jvm"
	"weir/provision/kafka"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/nodeid"
	"weir/provision/release"
)

// Server is a broker or a ZooKeeper server, and the machine it runs on.
type Server struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The server's myid, broker.id or node.id. It is never reused by another server of the component.
	ID int `pulumi:"id"`
	// The address that clients and other servers use to reach it.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection Connection `pulumi:"connection"`
	// The name of the machine that this one replaces, taking over its ID.
	Replaces *string `pulumi:"replaces,optional"`
}

func (s *Server) place() (string, Connection) { return s.Machine, s.Connection }

// JavaService holds the settings common to brokers and ZooKeeper servers. Both are Java programs from the same
// release, each with separate config files, data and system user.
type JavaService struct {
	// The JVM heap size, such as 512m. By default, it is derived from the machine's memory.
	Heap *string `pulumi:"heap,optional"`
	// JVM options that replace the start script's garbage collector and compiler settings.
	JVMOptions *string `pulumi:"jvmOptions,optional"`
	// The system user that runs the servers. Defaults to a dedicated user.
	User *string `pulumi:"user,optional"`
	// The directory for configuration files. Defaults to a directory under /etc/weir.
	ConfigDir *string `pulumi:"configDir,optional"`
	// The data directory on every machine.
	DataDir *string `pulumi:"dataDir,optional"`
	// Whether to omit weir's additional defaults, so that the files contain only the settings from the original
	// article and from config.
	Plain *bool `pulumi:"plain,optional"`
	// Settings that are merged into the servers' properties file.
	Config map[string]string `pulumi:"config,optional"`
	// The Kafka release to install, which also includes ZooKeeper.
	Release *Release `pulumi:"release,optional"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	// Whether each server may adopt an existing, manually started server that uses the same data directory.
	Adopt *bool `pulumi:"adopt,optional"`
	// Whether deleting the resource also deletes its data.
	DeleteData *bool `pulumi:"deleteData,optional"`
	onMachines
	// Computed: the IDs of removed machines. Another machine can reuse one only by naming the old machine in
	// replaces.
	Retired []Retired `pulumi:"retired,optional"`
}

func (j *JavaService) service(software machine.Release) jvm.Service {
	s := jvm.Service{Layout: layout.Custom(value(j.User), value(j.ConfigDir), value(j.DataDir)), Release: software}
	carry.Copy(&s, j)
	return s
}

func (j *JavaService) dataGoes() bool { return value(j.DeleteData) }

// servers lists a component's servers in declaration order.
type servers []*Server

// nodeIDs returns the servers' IDs and machines. at is the name of the input property that lists the servers.
func (ss servers) nodeIDs(at string, retired *[]Retired) *nodeIDs {
	r := &nodeIDs{at: at, retired: retired}
	for _, s := range ss {
		r.nodes = append(r.nodes, nodeid.Node{ID: s.ID, Machine: s.Machine, Replaces: value(s.Replaces)})
	}
	return r
}

// Release selects the software that a component runs.
type Release struct {
	// The Kafka version. Defaults to 3.9.2.
	Version *string `pulumi:"version,optional"`
	// The HTTPS URL or local path of an Apache Kafka distribution archive, to install instead of the pinned
	// jars.
	Archive *string `pulumi:"archive,optional"`
	// The SHA-256 checksum of the archive, in hex.
	SHA256 *string `pulumi:"sha256,optional"`
}

// software is the release that a component runs. Check stores its digest as an input, so that a refresh or
// delete does not need to locate the files again.
type software struct {
	name, version, root string
	// property is the name of the input that selects the software.
	property string
	digest   **string
	// lock returns the release's lock, given the project directory. It may return a *release.UnlockedError.
	lock func(project string) (release.Lock, error)
}

// builtIn adapts a function that returns a built-in lock to software.lock.
func builtIn(lock func() (release.Lock, error)) func(string) (release.Lock, error) {
	return func(string) (release.Lock, error) { return lock() }
}

func (s *software) release() machine.Release {
	return machine.Release{Name: s.name, Version: s.version, Digest: value(*s.digest), Root: s.root}
}

// forComponent returns the Kafka release for a component. The release includes ZooKeeper, so both components
// use it.
func (r *Release) forComponent(component string, digest **string) *software {
	r = &Release{Version: value(r).Version, Archive: value(r).Archive, SHA256: value(r).SHA256}
	version := valueOr(r.Version, kafka.DefaultVersion)
	return &software{
		name: kafka.ReleaseName, version: version, root: "/opt/weir/" + component, property: "release", digest: digest,
		lock: func(project string) (release.Lock, error) {
			if r.Archive == nil {
				return kafka.ReleaseIn(project, version)
			}
			return kafka.ReleaseFrom(version, *r.Archive, value(r.SHA256))
		},
	}
}

// binary returns the release of a job, which consists of one static binary. Its version is a prefix of its
// digest.
func binary(name, path string, digest **string) *software {
	version := value(*digest)
	if len(version) > 12 {
		version = version[:12]
	}
	return &software{
		name: "job-" + name, version: version, root: "/opt/weir/jobs/" + name, property: "binary", digest: digest,
		lock: func(string) (release.Lock, error) {
			return release.FromFiles("job-"+name, "", release.File{Place: "bin/" + filepath.Base(path), Path: path, Executable: true})
		},
	}
}

// lock resolves the release's exact contents and stores their digest in s, for packs to verify later. If the
// release has no lock file yet, it writes one into the project.
func (e *Env) lock(ctx context.Context, s *software) error {
	var l release.Lock
	written, err := e.Store.WithLocks(ctx, func() (err error) {
		l, err = s.lock(e.Project)
		return err
	})
	for _, file := range written {
		p.GetLogger(ctx).Warning(release.Written(file))
	}
	if err != nil {
		return err
	}
	digest, err := e.Store.Digest(ctx, l)
	if err != nil {
		return err
	}
	*s.digest = &digest
	return e.warnOfArchive(ctx, s, l)
}

// warnOfArchive warns if a Kafka archive contains another version than the declared one. It is not an error, because
// that used to be the only way to run some patch releases.
func (e *Env) warnOfArchive(ctx context.Context, s *software, l release.Lock) error {
	if s.name != kafka.ReleaseName || !slices.ContainsFunc(l.Items, func(i release.Item) bool { return i.Unpack != nil }) {
		return nil
	}
	files, err := e.Store.Resolve(ctx, l)
	if found := kafka.VersionIn(files); found != "" && found != s.version {
		p.GetLogger(ctx).Warningf("the release archive contains Kafka %s, but the declared version is %s; set the version to %[1]s, or use the archive of %[2]s", found, s.version)
	}
	return err
}

// packs returns a function that downloads and packs the component's release when the first machine needs it.
// Concurrent callers wait and share the result.
func (e *Env) packs(s *software) machine.Packs {
	var mu sync.Mutex
	var packed *machine.Pack
	return func(ctx context.Context, want machine.Release) (machine.Pack, error) {
		mu.Lock()
		defer mu.Unlock()
		if packed != nil {
			return *packed, nil
		}
		p, err := e.pack(ctx, s, want)
		if err != nil {
			return machine.Pack{}, err
		}
		packed = &machine.Pack{Size: p.Size, Gzip: p.Encoding == release.Gzip, Open: p.Open}
		return *packed, nil
	}
}

func (e *Env) pack(ctx context.Context, s *software, want machine.Release) (release.Pack, error) {
	l, err := s.lock(e.Project)
	if err != nil {
		return release.Pack{}, err
	}
	digest, err := e.Store.Digest(ctx, l)
	if err != nil {
		return release.Pack{}, err
	}
	if digest != want.Digest {
		return release.Pack{}, fmt.Errorf("release %s changed after the plan was created (digest %.12s, expected %.12s); run the command again", l, digest, want.Digest)
	}
	return e.Store.Pack(ctx, l)
}
