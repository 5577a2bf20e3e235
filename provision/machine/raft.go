package machine

import (
	"strings"

	"weir/provision/raftcert"
)

// RaftNodes returns the services that have a Raft client with TLS.
func (s State) RaftNodes() (nodes []raftcert.Node) {
	for _, v := range s.Services {
		if v.RaftConfig != "" {
			nodes = append(nodes, raftcert.Node{Unit: v.Unit, Config: v.RaftConfig})
		}
	}
	return nodes
}

func observeRaft(b *strings.Builder, s State) {
	if nodes := s.RaftNodes(); len(nodes) > 0 {
		b.WriteString("echo @raft\n" + raftcert.Script(nodes) + "\n")
	}
}

func readRaft(s State, a scriptOutput, o *Observed) error {
	reports := raftcert.Parse(a["raft"])
	for _, n := range s.RaftNodes() {
		if is := o.Services[n.Unit]; is.Running() {
			is.Raft = reports[n.Unit]
			o.Services[n.Unit] = is
		}
	}
	return nil
}

// certificateRestartReason includes a key store that this plan replaces, so that renewal and restart happen in the same run.
func (d *differ) certificateRestartReason(v Service) string {
	is := d.is.Services[v.Unit]
	for _, f := range d.want.Files {
		if f.Path == is.Raft.KeyStore && d.changed[f.Path] {
			is.Raft = is.Raft.WithKeyStore(f.Content)
		}
	}
	return is.restartReason()
}
