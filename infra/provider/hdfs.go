package provider

import (
	"context"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/fleet/departure"
	"weir/provision/hdfs"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
)

// Hdfs is an HDFS cluster. A change restarts its servers one machine at a time, with the NameNode last.
type Hdfs struct {
	lifecycle.Resource[HdfsArgs, *HdfsArgs, HdfsState]
}

func newHdfs(env *Env) *Hdfs {
	return &Hdfs{lifecycle.Resource[HdfsArgs, *HdfsArgs, HdfsState]{
		Env: env.lifecycle,
		State: func(a HdfsArgs, seen lifecycle.Seen) HdfsState {
			return HdfsState{HdfsArgs: a, Seen: seen, URI: a.Spec().URI()}
		},
		Args: func(s *HdfsState) *HdfsArgs { return &s.HdfsArgs },
		Guard: func(_ context.Context, h *HdfsArgs, was []*HdfsArgs, departures departure.List) (lifecycle.Guarded, error) {
			leaving := departures.Leaving()
			return lifecycle.Guarded{Guard: hdfs.NewFileSystem(h.Spec(), specsOf(was), leaving, connections(env, h.servers(), leaving))}, nil
		},
	}}
}

func (h *Hdfs) descriptor() descriptor { return installed(infer.Resource(h), "cluster") }

// HdfsServer is a machine that runs a NameNode, a DataNode or both.
type HdfsServer struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The address that other machines use to reach it.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
}

func (s HdfsServer) place() (string, lifecycle.Connection) { return s.Machine, s.Connection }

// HdfsArgs holds the inputs of the Hdfs resource.
type HdfsArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The machine that runs the NameNode, which holds the file system metadata.
	NameNode HdfsServer `pulumi:"nameNode"`
	// The machines that run DataNodes, which store the blocks.
	DataNodes []HdfsServer `pulumi:"dataNodes"`
	// The IP addresses, CIDR blocks and host names that may connect, in addition to the servers.
	Clients []string `pulumi:"clients,optional"`
	// The replication factor of blocks. Defaults to 3, or to the number of DataNodes if there are fewer.
	Replication *int `pulumi:"replication,optional"`
	// The NameNode's heap size. Defaults to 256m.
	NameNodeHeap *string `pulumi:"nameNodeHeap,optional"`
	// The heap size of each DataNode. Defaults to 128m.
	DataNodeHeap *string `pulumi:"dataNodeHeap,optional"`
	// The data directories on every machine, one per disk. Defaults to /var/lib/weir/hdfs.
	DataDirs []string `pulumi:"dataDirs,optional"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	// Whether deleting the resource also deletes its data.
	DeleteData *bool `pulumi:"deleteData,optional"`
	lifecycle.OnMachines
}

// HdfsState holds the inputs of the Hdfs resource and the observed state of its machines.
type HdfsState struct {
	HdfsArgs
	lifecycle.Seen
	// The file system URI for clients.
	URI string `pulumi:"uri"`
}

// NodeIDs returns an empty set. HDFS machines have no IDs, so no machine ever replaces another.
func (h *HdfsArgs) NodeIDs() *lifecycle.NodeIDs {
	return &lifecycle.NodeIDs{At: "dataNodes", Retired: &[]lifecycle.Retired{}}
}

func (h *HdfsArgs) Software() *lifecycle.Software {
	return &lifecycle.Software{
		Name: hdfs.ReleaseName, Version: hdfs.Version, Root: "/opt/weir/" + hdfs.Component, Property: "dataNodes", Digest: &h.Digest, Lock: builtIn(hdfs.Release),
	}
}

// Spec converts the arguments to an HDFS spec.
func (h *HdfsArgs) Spec() hdfs.Spec {
	s := hdfs.Spec{
		Cluster: h.Cluster, NameNode: h.NameNode.server(), Clients: h.Clients, Replication: value(h.Replication), DataNodeHeap: value(h.DataNodeHeap),
		Service: jvm.Service{Heap: value(h.NameNodeHeap), Release: h.Software().Release(), Layout: layout.Layout{}.On(h.DataDirs...)},
	}
	for _, d := range h.DataNodes {
		s.DataNodes = append(s.DataNodes, d.server())
	}
	return s.WithDefaults()
}

func (s HdfsServer) server() jvm.Node { return jvm.Node{Machine: s.Machine, Address: s.Address} }

// servers returns the NameNode's machine followed by the DataNodes' machines. A machine that runs both appears
// twice.
func (h *HdfsArgs) servers() []HdfsServer { return append([]HdfsServer{h.NameNode}, h.DataNodes...) }

func (h *HdfsArgs) DesiredState() (lifecycle.Targets, error) {
	states, err := hdfs.States(h.Spec())
	return targetsOf(h.servers(), states, err)
}

func (h *HdfsArgs) DeletesData() bool { return value(h.DeleteData) }
