package provider

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"

	"weir/infra/carry"
	"weir/provision/jvm"
	"weir/provision/kafka"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/nodeid"
	"weir/provision/release"
)

// Server is one broker, or one member of an ensemble, and its machine.
type Server struct {
	// What messages call the machine.
	Machine string `pulumi:"machine"`
	// Its id, which no other server of the component ever has: its myid, broker.id or node.id.
	ID int `pulumi:"id"`
	// How the other servers and the clients reach it.
	Address string `pulumi:"address"`
	// How to log in to the machine.
	Connection Connection `pulumi:"connection"`
	// The machine whose place, id and all, it takes.
	Replaces *string `pulumi:"replaces,optional"`
}

func (s *Server) place() (string, Connection) { return s.Machine, s.Connection }

// JavaService holds the settings that brokers and members of an ensemble have in common. Both
// are Java programs of one release, with files, data and a user of their own.
type JavaService struct {
	// The JVM's heap, such as 512m; sized from the machine's memory where not set.
	Heap *string `pulumi:"heap,optional"`
	// In place of the start script's choice of collector and compiler.
	JVMOptions *string `pulumi:"jvmOptions,optional"`
	// Who runs the servers; a user of their own where not set.
	User *string `pulumi:"user,optional"`
	// Where the files of the configuration are; a directory below /etc/weir where not set.
	ConfigDir *string `pulumi:"configDir,optional"`
	// Where data lives on every machine.
	DataDir *string `pulumi:"dataDir,optional"`
	// Leaves out of the files what is neither the article's nor in config.
	Plain *bool `pulumi:"plain,optional"`
	// Merged into the servers' properties file.
	Config map[string]string `pulumi:"config,optional"`
	// The software: a release of Kafka, which holds its ZooKeeper too.
	Release *Release `pulumi:"release,optional"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	// Lets each server take the place of one that was started by hand on the same data directory.
	Adopt *bool `pulumi:"adopt,optional"`
	// Lets a delete take the data along.
	DeleteData *bool `pulumi:"deleteData,optional"`
	onMachines
	// Computed: ids that machines had and gave up. Another machine gets one only where it says which machine it
	// replaces.
	Retired []Retired `pulumi:"retired,optional"`
}

func (j *JavaService) service(software machine.Release) jvm.Service {
	s := jvm.Service{Layout: layout.Custom(value(j.User), value(j.ConfigDir), value(j.DataDir)), Release: software}
	carry.Over(&s, j)
	return s
}

func (j *JavaService) dataGoes() bool { return value(j.DeleteData) }

// servers lists the servers of a component in the order of their declaration.
type servers []*Server

// nodeIDs returns the servers' ids and machines; at is the property that lists them.
func (ss servers) nodeIDs(at string, retired *[]Retired) *nodeIDs {
	r := &nodeIDs{at: at, retired: retired}
	for _, s := range ss {
		r.nodes = append(r.nodes, nodeid.Node{ID: s.ID, Machine: s.Machine, Replaces: value(s.Replaces)})
	}
	return r
}

// Release says which software a component runs on.
type Release struct {
	// Kafka's version; 3.9.2 where not set.
	Version *string `pulumi:"version,optional"`
	// Apache's own distribution instead of the locked jars: an https URL, or a path on this computer.
	Archive *string `pulumi:"archive,optional"`
	// The archive's checksum, in hex.
	SHA256 *string `pulumi:"sha256,optional"`
}

// software is a release that a component runs on. Its digest is an input that
// Check computes, so that a refresh and a delete need not find the files again.
type software struct {
	name, version, root string
	// property is the input that says which software it is.
	property string
	digest   **string
	lock     func() (release.Lock, error)
}

func (s *software) release() machine.Release {
	return machine.Release{Name: s.name, Version: s.version, Digest: value(*s.digest), Root: s.root}
}

// of returns Kafka's release for a component: it holds ZooKeeper too and serves both.
func (r *Release) forComponent(component string, digest **string) *software {
	r = &Release{Version: value(r).Version, Archive: value(r).Archive, SHA256: value(r).SHA256}
	version := valueOr(r.Version, kafka.DefaultVersion)
	return &software{
		name: kafka.ReleaseName, version: version, root: "/opt/weir/" + component, property: "release", digest: digest,
		lock: func() (release.Lock, error) {
			if r.Archive == nil {
				return kafka.Release(version)
			}
			return kafka.ReleaseFrom(version, *r.Archive, value(r.SHA256))
		},
	}
}

// binary returns the release of a job: one static program. Its version is its digest.
func binary(name, path string, digest **string) *software {
	version := value(*digest)
	if len(version) > 12 {
		version = version[:12]
	}
	return &software{
		name: "job-" + name, version: version, root: "/opt/weir/jobs/" + name, property: "binary", digest: digest,
		lock: func() (release.Lock, error) {
			return release.FromFiles("job-"+name, "", release.File{Place: "bin/" + filepath.Base(path), Path: path, Executable: true})
		},
	}
}

// lock finds out what exactly the release consists of and keeps it for packs.
func (e *Env) lock(ctx context.Context, s *software) error {
	l, err := s.lock()
	if err != nil {
		return err
	}
	digest, err := e.Store.Digest(ctx, l)
	if err != nil {
		return err
	}
	*s.digest = &digest
	return nil
}

// packs fetches and packs the component's release when the first machine needs
// it; the others wait for that.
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
	l, err := s.lock()
	if err != nil {
		return release.Pack{}, err
	}
	digest, err := e.Store.Digest(ctx, l)
	if err != nil {
		return release.Pack{}, err
	}
	if digest != want.Digest {
		return release.Pack{}, fmt.Errorf("release %s is not what was planned (digest %.12s, planned %.12s): it changed meanwhile, run again", l, digest, want.Digest)
	}
	return e.Store.Pack(ctx, l)
}
