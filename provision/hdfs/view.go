package hdfs

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"weir/provision/machine/jvm"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// requestTimeout is the timeout for one JMX request. A server normally responds within milliseconds, or within
// seconds during garbage collection.
const requestTimeout = 5 * time.Second

// View describes the file system, as reported by its NameNode.
type View struct {
	// SafeMode is the NameNode's reason for being in safe mode, in which it rejects writes. It is empty if safe
	// mode is off.
	SafeMode string `json:"safeMode,omitempty"`
	// Missing is the number of blocks that have no readable replica.
	Missing int64 `json:"missingBlocks"`
	// UnderReplicated is the number of blocks with fewer replicas than their replication factor. Last is the
	// number of those that have only one replica.
	UnderReplicated int64 `json:"underReplicatedBlocks"`
	Last            int64 `json:"blocksWithOneCopy"`
	Blocks          int64 `json:"blocks"`
	Files           int64 `json:"files"`
	// DataNodes holds the registered DataNodes, by address.
	DataNodes map[string]Node `json:"-"`
}

// incomplete reports whether blocks are missing, or have not been reported since the NameNode started.
func (v View) incomplete() bool { return v.SafeMode != "" || v.Missing > 0 }

// Node describes a registered DataNode.
type Node struct {
	// Silent is the number of seconds since the DataNode's last heartbeat.
	Silent float64 `json:"lastContact"`
	// State is "In Service", "Decommission In Progress" or "Decommissioned".
	State    string `json:"adminState"`
	Blocks   int64  `json:"numBlocks"`
	Capacity int64  `json:"capacity"`
	Free     int64  `json:"remaining"`
}

// staleAfter is the heartbeat age, in seconds, at which the NameNode considers a DataNode stale
// (dfs.namenode.stale.datanode.interval). DataNodes send a heartbeat every 3 s.
const staleAfter = 30

// Live reports whether the DataNode is in service and not stale.
func (d Node) Live() bool { return d.State == inService && d.Silent < staleAfter }

const (
	inService      = "In Service"
	decommissioned = "Decommissioned"
)

// beans is the response of a server's /jmx endpoint.
type beans struct {
	Beans []json.RawMessage `json:"beans"`
}

// read decodes all beans into one value. Fields with the same name have the same meaning in every bean.
func (b beans) read(into any) error {
	for _, bean := range b.Beans {
		if err := json.Unmarshal(bean, into); err != nil {
			return err
		}
	}
	return nil
}

// Ask queries the NameNode for the state of the file system. d must be able to reach its machine.
func (s Spec) Ask(ctx context.Context, d remote.Dialer) (View, error) {
	var resp struct {
		Safemode                                     *string
		LiveNodes                                    string
		FilesTotal, BlocksTotal                      int64
		MissingBlocks, UnderReplicatedBlocks         int64
		HighestPriorityLowRedundancyReplicatedBlocks int64
	}
	at := address.WithPort(s.NameNode.Address, NameNodeHTTPPort)
	if err := jmx(ctx, d, at, "Hadoop:service=NameNode,name=*", &resp); err != nil {
		return View{}, err
	}
	if resp.Safemode == nil {
		return View{}, fmt.Errorf("the NameNode at %s is still starting", at)
	}
	v := View{
		SafeMode: strings.TrimSpace(*resp.Safemode), Files: resp.FilesTotal, Blocks: resp.BlocksTotal,
		Missing: resp.MissingBlocks, UnderReplicated: resp.UnderReplicatedBlocks, Last: resp.HighestPriorityLowRedundancyReplicatedBlocks,
	}
	live := map[string]Node{}
	if err := json.Unmarshal([]byte(resp.LiveNodes), &live); err != nil {
		return View{}, fmt.Errorf("parse the DataNode list from the NameNode at %s: %w", at, err)
	}
	v.DataNodes = map[string]Node{}
	for name, node := range live {
		v.DataNodes[strings.Trim(name[:max(0, strings.LastIndex(name, ":"))], "[]")] = node
	}
	return v, nil
}

// checkBlockReport returns an error until a DataNode has sent a block report since it started.
func checkBlockReport(ctx context.Context, d remote.Dialer, s jvm.Node) error {
	var resp struct{ BlockReportsNumOps int64 }
	at := address.WithPort(s.Address, DataNodeHTTPPort)
	if err := jmx(ctx, d, at, "Hadoop:service=DataNode,name=DataNodeActivity-*", &resp); err != nil {
		return err
	}
	if resp.BlockReportsNumOps == 0 {
		return fmt.Errorf("the DataNode on %s has not reported its blocks yet", s.Machine)
	}
	return nil
}

func jmx(ctx context.Context, d remote.Dialer, at, query string, into any) error {
	var b beans
	if err := jvm.Request(ctx, d, requestTimeout, http.MethodGet, "http://"+at+"/jmx?qry="+query, &b); err != nil {
		return err
	}
	return b.read(into)
}
