package hdfs

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/hdfs"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
)

// Discover parses the HDFS config files. Whether its machines need to be listed in the stack file is decided
// later, once the machine order is known.
func (Component) Discover(r *survey.Survey) (complete func()) {
	var names []string
	var all []config.HDFS
	var lists []string
	h := config.HDFS{}
	for _, name := range r.MachinesWith(hdfs.Component) {
		is, err := hdfs.Read(r.Remains[name].Texts)
		if err != nil {
			r.Add(name, "%v", err)
			continue
		}
		r.Addresses[name] = cmp.Or(r.Addresses[name], is.Address)
		if is.NameNode {
			h.NameNode, h.NameNodeHeap = name, is.NameNodeHeap
		}
		if is.DataNode {
			h.DataNodes, h.DataNodeHeap = append(h.DataNodes, name), is.DataNodeHeap
		}
		names, all = append(names, name), append(all, config.HDFS{Replication: is.Replication, DataDirs: is.DataDirs})
		lists = append(lists, strings.Join(is.Clients, " "))
	}
	if len(all) == 0 {
		return nil
	}
	shared := survey.Consensus(r, "hdfs", names, all)
	h.Replication, h.DataDirs = shared.Replication, shared.DataDirs
	r.Orders = append(r.Orders, r.List("the list of allowed HDFS clients", names, lists)) // all machines are clients
	r.Found.Config.HDFS = &h
	return func() { withoutDefaults(r) }
}

// withoutDefaults clears the hdfs settings that equal their defaults for this list of machines.
func withoutDefaults(r *survey.Survey) {
	h := r.Found.Config.HDFS
	var machines []string
	for _, m := range r.Found.Config.Machines {
		machines = append(machines, m.Name)
	}
	d := hdfs.Spec{DataNodes: make([]jvm.Node, len(h.DataNodes))}.WithDefaults()
	if h.NameNode == "" {
		r.Note("none of these machines runs the HDFS NameNode; add its machine with --machine, or set hdfs.nameNode")
	}
	slices.SortFunc(h.DataNodes, func(a, b string) int { return cmp.Compare(slices.Index(machines, a), slices.Index(machines, b)) })
	*h = survey.OmitDefaults(*h, config.HDFS{NameNode: machines[0], Replication: d.Replication, NameNodeHeap: d.Heap, DataNodeHeap: d.DataNodeHeap})
	if slices.Equal(h.DataNodes, machines) {
		h.DataNodes = nil
	}
	if reflect.DeepEqual(h.DataDirs, []string{layout.Default(hdfs.Component).DataDir}) {
		h.DataDirs = nil
	}
}

// Recover does nothing, because Discover recovers the whole section.
func (Component) Recover(*survey.Survey) {}
