package hdfs

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"weir/provision/address"
	"weir/provision/jvm"
	"weir/provision/remote"
)

// askTimeout bounds one question: a server that runs answers in milliseconds, and one that
// collects garbage in seconds.
const requestTimeout = 5 * time.Second

// View describes the file system, as reported by its NameNode.
type View struct {
	// SafeMode holds the NameNode's reason for accepting no writes; it is empty if it accepts them.
	SafeMode string `json:"safeMode,omitempty"`
	// Missing counts blocks without a readable copy.
	Missing int64 `json:"missingBlocks"`
	// UnderReplicated counts blocks with fewer copies than their files ask for, Last those of them
	// with a single copy.
	UnderReplicated int64 `json:"underReplicatedBlocks"`
	Last            int64 `json:"blocksWithOneCopy"`
	Blocks          int64 `json:"blocks"`
	Files           int64 `json:"files"`
	// DataNodes holds the registered DataNodes by address.
	DataNodes map[string]Node `json:"-"`
}

// lacks reports whether blocks are missing, or were yet to be reported when the NameNode started.
func (v View) incomplete() bool { return v.SafeMode != "" || v.Missing > 0 }

// Node describes a registered DataNode.
type Node struct {
	// Silent counts the seconds since its last heartbeat.
	Silent float64 `json:"lastContact"`
	// State is "In Service", "Decommission In Progress" or "Decommissioned".
	State    string `json:"adminState"`
	Blocks   int64  `json:"numBlocks"`
	Capacity int64  `json:"capacity"`
	Free     int64  `json:"remaining"`
}

// silentAfter is the age of the last heartbeat, in seconds, from which the NameNode prefers other
// DataNodes (dfs.namenode.stale.datanode.interval). They send one every 3 s.
const staleAfter = 30

// Live reports whether the DataNode sends heartbeats and is in service.
func (d Node) Live() bool { return d.State == inService && d.Silent < staleAfter }

const (
	inService      = "In Service"
	decommissioned = "Decommissioned"
)

// beans holds a server's answer at /jmx.
type beans struct {
	Beans []json.RawMessage `json:"beans"`
}

// read decodes all beans into one value: fields of the same name have the same meaning.
func (b beans) read(into any) error {
	for _, bean := range b.Beans {
		if err := json.Unmarshal(bean, into); err != nil {
			return err
		}
	}
	return nil
}

// Ask queries the NameNode. d must reach its machine.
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
		return View{}, fmt.Errorf("the NameNode at %s: DataNodes: %w", at, err)
	}
	v.DataNodes = map[string]Node{}
	for name, node := range live {
		v.DataNodes[strings.Trim(name[:max(0, strings.LastIndex(name, ":"))], "[]")] = node
	}
	return v, nil
}

// reported returns an error until a DataNode has sent a block report since its start.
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
