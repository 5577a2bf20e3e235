package provider

import (
	"path/filepath"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/inventory/nodeid"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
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
	Connection lifecycle.Connection `pulumi:"connection"`
	// The name of the machine that this one replaces, taking over its ID.
	Replaces *string `pulumi:"replaces,optional"`
}

func (s *Server) place() (string, lifecycle.Connection) { return s.Machine, s.Connection }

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
	lifecycle.OnMachines
	// Computed: the IDs of removed machines. Another machine can reuse one only by naming the old machine in
	// replaces.
	Retired []lifecycle.Retired `pulumi:"retired,optional"`
}

func (j *JavaService) service(r machine.Release) jvm.Service {
	s := jvm.Service{Layout: layout.Custom(value(j.User), value(j.ConfigDir), value(j.DataDir)), Release: r}
	carry.Copy(&s, j)
	return s
}

func (j *JavaService) DeletesData() bool { return value(j.DeleteData) }

// servers lists a component's servers in declaration order.
type servers []*Server

// numbered returns the servers' IDs and machines. at is the name of the input property that lists the servers.
func (ss servers) numbered(at string, retired *[]lifecycle.Retired) *lifecycle.NodeIDs {
	r := &lifecycle.NodeIDs{At: at, Retired: retired}
	for _, s := range ss {
		r.Nodes = append(r.Nodes, nodeid.Node{ID: s.ID, Machine: s.Machine, Replaces: value(s.Replaces)})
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

// builtIn adapts a function that returns a built-in lock to Software.Lock.
func builtIn(lock func() (release.Lock, error)) func(string) (release.Lock, error) {
	return func(string) (release.Lock, error) { return lock() }
}

// forComponent returns the Kafka release for a component. The release includes ZooKeeper, so both components
// use it.
func (r *Release) forComponent(name string, digest **string) *lifecycle.Software {
	r = &Release{Version: value(r).Version, Archive: value(r).Archive, SHA256: value(r).SHA256}
	version := valueOr(r.Version, kafka.DefaultVersion)
	return &lifecycle.Software{
		Name: kafka.ReleaseName, Version: version, Root: "/opt/weir/" + name, Property: "release", Digest: digest,
		Lock: func(project string) (release.Lock, error) {
			if r.Archive == nil {
				return kafka.ReleaseIn(project, version)
			}
			return kafka.ReleaseFrom(version, *r.Archive, value(r.SHA256))
		},
	}
}

// binary returns the release of a job, which consists of one static binary. Its version is a prefix of its
// digest.
func binary(name, path string, digest **string) *lifecycle.Software {
	version := value(*digest)
	if len(version) > 12 {
		version = version[:12]
	}
	return &lifecycle.Software{
		Name: "job-" + name, Version: version, Root: "/opt/weir/jobs/" + name, Property: "binary", Digest: digest,
		Lock: func(string) (release.Lock, error) {
			return release.FromFiles("job-"+name, "", release.File{Place: "bin/" + filepath.Base(path), Path: path, Executable: true})
		},
	}
}
