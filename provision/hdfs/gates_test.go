package hdfs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/machine/jvm"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// nameNode is a fake NameNode. It also serves the requests to every DataNode.
type nameNode struct {
	*remotetest.Runner
	server *httptest.Server
	// safe is the safe mode reason, and nodes holds the DataNodes by address.
	safe          string
	missing, last int
	nodes         map[string]Node
	// reports is the number of block reports that a DataNode has sent since it started.
	reports int
	// owner is the owner of Spark's directory, or "" if it does not exist.
	owner string
	// starts is true while the NameNode is still starting.
	starts bool
	// uses holds the data directories of each DataNode, by address. blocks is the fsck output.
	uses   map[string][]string
	blocks string
}

func (n *nameNode) DialContext(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, n.server.Listener.Addr().String())
}

// serve responds in the formats of Hadoop 3.5.0.
func (n *nameNode) serve(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	switch {
	case strings.Contains(query.Get("qry"), "DataNodeInfo"):
		volumes := map[string]any{}
		host, _, _ := net.SplitHostPort(r.Host)
		for _, dir := range n.uses[host] {
			volumes[dir+"/data"] = map[string]int{"numBlocks": 7}
		}
		text, _ := json.Marshal(volumes)
		fmt.Fprintf(w, `{"beans": [{"name": "Hadoop:service=DataNode,name=DataNodeInfo", "VolumeInfo": %q}]}`, text)
	case r.URL.Path == "/fsck" && query.Get("ugi") == "weir-hdfs":
		fmt.Fprintf(w, "FSCK started by weir-hdfs (auth:SIMPLE) from /192.168.1.1 for path / at Wed Dec 23 18:00:00 UTC 2026\n\n/ <dir>\n%s\nThe filesystem under path '/' is HEALTHY", n.blocks)
	case strings.Contains(query.Get("qry"), "service=DataNode"):
		fmt.Fprintf(w, `{"beans": [{"name": "Hadoop:service=DataNode,name=DataNodeActivity-m2-9866", "BlockReportsNumOps": %d}]}`, n.reports)
	case n.starts:
		fmt.Fprint(w, `{"beans": []}`)
	case r.URL.Path == "/jmx":
		live := map[string]Node{}
		for address, node := range n.nodes {
			live[address+":9866"] = node
		}
		text, _ := json.Marshal(live)
		quoted, _ := json.Marshal(string(text))
		fmt.Fprintf(w, `{"beans": [{"name": "Hadoop:service=NameNode,name=NameNodeInfo", "Safemode": %q, "LiveNodes": %s, "Threads": 51},
			{"name": "Hadoop:service=NameNode,name=FSNamesystem", "MissingBlocks": %d, "BlocksTotal": 7, "HighestPriorityLowRedundancyReplicatedBlocks": %d}]}`, n.safe, quoted, n.missing, n.last)
	case query.Get("op") == "GETFILESTATUS" && n.owner == "":
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"RemoteException":{"exception":"FileNotFoundException","message":"File does not exist: /spark"}}`)
	case query.Get("op") == "GETFILESTATUS":
		fmt.Fprintf(w, `{"FileStatus":{"owner":%q,"type":"DIRECTORY"}}`, n.owner)
	case query.Get("op") == "MKDIRS" && r.Method == http.MethodPut:
		n.owner = query.Get("user.name")
		fmt.Fprint(w, `{"boolean":true}`)
	case query.Get("op") == "SETOWNER" && query.Get("user.name") == "weir-hdfs":
		n.owner = query.Get("owner")
	default:
		w.WriteHeader(http.StatusBadRequest)
	}
}

// running returns a healthy three-machine file system and its fake NameNode.
func running(t *testing.T) (*nameNode, FileSystem) {
	t.Helper()
	n := &nameNode{Runner: remotetest.New("m1").On(remotetest.Step("create the NameNode directories"), remotetest.Stdout("")).
		On(remotetest.Step("inspect HDFS storage directories"), remotetest.Stdout("end\n")), reports: 1, nodes: map[string]Node{}}
	n.server = child.HTTPServer(t, http.HandlerFunc(n.serve))
	n.server.Start()
	t.Cleanup(n.server.Close)
	f := FileSystem{Spec: three().WithDefaults(), On: func(string) Machine { return n }}
	for _, d := range f.DataNodes {
		n.nodes[d.Address] = Node{State: inService}
	}
	return n, f
}

func TestGuard_RestartGates(t *testing.T) {
	for _, c := range []struct {
		name          string
		is            func(n *nameNode)
		machine       string
		before, after string // substring of each gate's expected error; empty if it passes
	}{
		{"healthy", func(*nameNode) {}, "m2", "", ""},
		{"another DataNode is down", func(n *nameNode) { delete(n.nodes, "192.168.1.3") }, "m2", "DataNode on m3: not registered", "DataNode on m3"},
		{"another DataNode missed heartbeats", func(n *nameNode) { n.nodes["192.168.1.3"] = Node{State: inService, Silent: 31} }, "m2", "no heartbeat for 31 s", "no heartbeat"},
		{"this DataNode is down", func(n *nameNode) { delete(n.nodes, "192.168.1.2") }, "m2", "", "DataNode on m2"},
		{"blocks have a single replica", func(n *nameNode) { n.last = 2 }, "m2", "2 blocks with only one replica", "2 blocks"},
		{"blocks are missing", func(n *nameNode) { n.missing = 1 }, "m1", "1 of 7 blocks are missing", "missing"},
		{"safe mode", func(n *nameNode) { n.safe = "Safe mode is ON." }, "m1", "Safe mode is ON", "Safe mode"},
		{"no block report yet", func(n *nameNode) { n.reports = 0 }, "m2", "", "not reported its blocks"},
		{"NameNode on another machine is down", func(n *nameNode) { n.server.Close() }, "m2", "refused", "refused"},
		{"the NameNode has just started", func(n *nameNode) { n.starts = true }, "m1", "still starting", "still starting"},
		{"NameNode on this machine is down", func(n *nameNode) { n.server.Close() }, "m1", "", "refused"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n, f := running(t)
			c.is(n)
			for gate, query := range map[string]struct {
				err  error
				want string
			}{"before": {f.CanStop(t.Context(), c.machine), c.before}, "after": {f.CheckRejoined(t.Context(), c.machine), c.after}} {
				if (query.err == nil) != (query.want == "") || query.err != nil && !strings.Contains(query.err.Error(), query.want) {
					t.Errorf("the gate %s the restart says %v, want %q", gate, query.err, query.want)
				}
			}
		})
	}
}

// The NameNode keeps counting the replicas in a removed directory for about 30 s after the DataNode restarts.
func TestGuard_RemovingDirectoryLosesNoBlocks(t *testing.T) {
	both, newOne := []string{"/disk1", "/disk2"}, []string{"/disk2"}
	const all = "/spark/a b 9 bytes, replicated: replication=3, 1 block(s):  OK\n0. BP-1:blk_1_1 len=9 Live_repl=3  [" +
		"DatanodeInfoWithStorage[192.168.1.1:9866,DS-m1-disk1,DISK], DatanodeInfoWithStorage[192.168.1.2:9866,DS-m2-disk1,DISK], DatanodeInfoWithStorage[192.168.1.3:9866,DS-m3-disk1,DISK]]\n"
	single := func(disk string) string {
		return all + "/spark/one 9 bytes, replicated: replication=1, 1 block(s):  OK\n0. BP-1:blk_2_1 len=9 Live_repl=1  [DatanodeInfoWithStorage[192.168.1.2:9866,DS-m2-" + disk + ",DISK]]\n"
	}
	for _, c := range []struct {
		name     string
		declared []string
		// uses holds the directories of the DataNodes on m1, m2 and m3.
		uses          [3][]string
		blocks, safe  string
		before, after string // substring of each gate's expected error for m2; empty if it passes
		last          int
	}{
		{"each block has three replicas", newOne, [3][]string{both, both, both}, all, "", "", "", 0},
		{"a replica was in a removed directory", newOne, [3][]string{both, both, newOne}, all, "", "1 block still to be re-replicated", "", 0},
		{"a block is being written", newOne, [3][]string{both, both, both}, all + "Under Construction Block:\n1. BP-1:blk_3_1 len=0 Expected_repl=3  []\n", "", "", "", 0},
		{"only replica is in the removed directory", newOne, [3][]string{both, both, both}, single("disk1"), "", "dfs -setrep -w 2 /spark/one", "", 0},
		{"only replica is in the remaining directory", newOne, [3][]string{both, both, both}, single("disk2"), "", "", "", 0},
		{"directory is a symlink", newOne, [3][]string{newOne, {"/mnt/disk2"}, newOne}, all, "", "", "", 0},
		{"no directory is removed", both, [3][]string{both, both, both}, single("disk1"), "", "", "", 0},
		{"blocks are missing, and their directory is not declared", newOne, [3][]string{newOne, newOne, newOne}, "", "Safe mode is ON.", "on machine m1 in /disk1/data, so add /disk1 back to hdfs.dataDirs", "add /disk1", 0},
		{"directory is declared again", both, [3][]string{newOne, newOne, newOne}, "", "Safe mode is ON.", "", "", 0},
		{"first machine has restored blocks that are being replicated", both, [3][]string{both, newOne, newOne}, "", "", "", "", 9},
		{"no machine can restore the under-replicated blocks", both, [3][]string{both, both, both}, "", "", "9 blocks with only one replica", "9 blocks with only one replica", 9},
		{"all directories are restored", both, [3][]string{both, both, both}, "", "Safe mode is ON.", "Safe mode is ON", "Safe mode is ON", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			n, f := running(t)
			n.safe, n.last, n.blocks, n.uses = c.safe, c.last, c.blocks, map[string][]string{}
			machines := map[string]*nameNode{}
			for i, d := range f.DataNodes {
				n.uses[d.Address], n.nodes[d.Address] = c.uses[i], Node{State: inService, Blocks: 7}
				on := strings.ReplaceAll("/disk1/data CID-1 DS-M-disk1\n/disk2/data CID-1 DS-M-disk2\n/mnt/disk2/data CID-1 DS-M-disk2\nend\n", "M", d.Machine)
				machines[d.Machine] = &nameNode{server: n.server, Runner: remotetest.New(d.Machine).On(remotetest.Step("inspect HDFS storage directories"), remotetest.Stdout(on))}
			}
			f.On, f.PreviousDataDirs, f.Layout = func(m string) Machine { return machines[m] }, []string{"/disk1"}, f.Layout.On(c.declared...)
			for gate, query := range map[string]struct {
				err  error
				want string
			}{"before": {f.CanStop(t.Context(), "m2"), c.before}, "after": {f.CheckRejoined(t.Context(), "m2"), c.after}} {
				if (query.err == nil) != (query.want == "") || query.err != nil && !strings.Contains(query.err.Error(), query.want) {
					t.Errorf("the gate %s the restart says %v, want %q", gate, query.err, query.want)
				}
			}
		})
	}
}

func TestOrder_UnhealthyFirstAndNameNodeLast(t *testing.T) {
	n, f := running(t)
	delete(n.nodes, "192.168.1.3")
	f.Leaving = []jvm.Node{{Machine: "old", Address: "192.168.1.9"}}
	order := func() string {
		turns, err := f.Order(t.Context(), []string{"m1", "m2", "m3", "old"})
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, turn := range turns {
			names = append(names, turn.Machine)
		}
		return strings.Join(names, " ")
	}
	if got := order(); got != "m3 m2 m1 old" {
		t.Errorf("the order is %s", got)
	}
	n.server.Close()
	if got := order(); got != "m1 m2 m3 old" {
		t.Errorf("without a NameNode, the order is %s", got)
	}
}

func TestCanStop_DataNodeLeavesOnlyAfterDecommission(t *testing.T) {
	n, f := running(t)
	n.On(remotetest.Any(), remotetest.Stdout(""))
	f.Leaving = []jvm.Node{{Machine: "old", Address: "192.168.1.9"}}
	n.nodes["192.168.1.9"] = Node{State: inService}
	if err := f.CanStop(t.Context(), "old"); err == nil || len(n.Scripts()) > 0 {
		t.Errorf("got %v after the scripts %v, want a check that fails and changes nothing", err, n.Scripts())
	}
	if err := fleet.MayStop(t.Context(), f, "old"); err == nil {
		t.Error("a DataNode that was not told to leave may be stopped")
	}
	scripts := n.Scripts()
	if len(scripts) != 2 || !strings.Contains(scripts[0].Text, "192.168.1.9") || !strings.Contains(scripts[1].Text, "-refreshNodes") {
		t.Errorf("the NameNode was told %v", scripts)
	}
	n.nodes["192.168.1.9"] = Node{State: "Decommission In Progress"}
	if err := fleet.MayStop(t.Context(), f, "old"); err == nil || len(n.Scripts()) != 2 {
		t.Errorf("got %v after %d scripts, want to wait for the copies", err, len(n.Scripts()))
	}
	n.nodes["192.168.1.9"] = Node{State: decommissioned}
	if err := f.CanStop(t.Context(), "old"); err != nil {
		t.Errorf("all is copied, and the gate says %v", err)
	}
}

func TestComplete_CreatesSparkDirectory(t *testing.T) {
	n, f := running(t)
	if err := f.Healthy(t.Context()); err != nil || n.owner == SparkUser {
		t.Fatalf("got %v and the owner %q, want a check that passes and changes nothing", err, n.owner)
	}
	for range 2 {
		if err := fleet.Complete(t.Context(), f); err != nil {
			t.Fatal(err)
		}
		if n.owner != SparkUser {
			t.Errorf("%s belongs to %q", SparkDir, n.owner)
		}
	}
}

func TestMayStart_ChecksStorageDirectories(t *testing.T) {
	const (
		name, data       = "/disk2/name CID-1\n", "/disk2/data CID-1\n"
		oldName, oldData = "/disk1/name CID-1\n", "/disk1/data CID-1\n"
		format, makeDirs = "format the file system", "create the NameNode directories"
	)
	stopped := []rollout.Start{{Machine: "m1"}, {Machine: "m2"}, {Machine: "m3"}}
	running := []rollout.Start{{Machine: "m1", Runs: true}, {Machine: "m2", Runs: true}, {Machine: "m3", Runs: true}}
	for _, c := range []struct {
		name   string
		holds  map[string]string
		starts []rollout.Start
		// first is the expected last step before the NameNode starts. why is a substring of the expected error.
		first, why string
	}{
		{"empty directories", nil, stopped, format, ""},
		{"existing file system", map[string]string{"m1": name + data, "m2": data, "m3": data}, stopped, makeDirs, ""},
		{"a DataNode is new", map[string]string{"m1": name + data, "m2": data}, stopped, makeDirs, ""},
		{"formatted but never started", map[string]string{"m1": name}, stopped, makeDirs, ""},
		{"NameNode metadata is lost", map[string]string{"m1": data, "m2": data}, stopped, "", "formatting it would orphan the blocks on m1, m2"},
		{"NameNode was on another machine", map[string]string{"m1": data, "m2": name + data}, stopped, "", "set hdfs.nameNode back to m2"},
		{"NameNode was on a removed machine", map[string]string{"old": name + data}, stopped, "", "set hdfs.nameNode back to old"},
		{"disk belongs to another cluster", map[string]string{"m1": name + data, "m3": "/disk2/data CID-2\n"}, stopped, "", "machine m3: the blocks in /disk2/data belong to HDFS cluster CID-2"},

		{"all directories are replaced", map[string]string{"m1": oldName}, stopped, "", "machine m1: the NameNode metadata is in /disk1/name, but /disk1 was removed from hdfs.dataDirs"},
		{"all directories are replaced while HDFS is running", map[string]string{"m1": oldName + oldData, "m2": oldData, "m3": oldData}, running, "", "the NameNode metadata is in /disk1/name"},
		{"one directory remains", map[string]string{"m1": oldName + name + oldData + data, "m2": oldData + data, "m3": oldData + data}, running, makeDirs, ""},
		{"one directory remains, but all DataNodes would lose blocks at once", map[string]string{"m1": oldName + name + oldData, "m2": oldData, "m3": oldData}, stopped, "", "/disk1/data may hold the last replicas of some blocks"},
		{"removed directory belongs to another cluster", map[string]string{"m1": name + "/disk1/data CID-2\n", "m2": "/disk1/data CID-2\n", "m3": "/disk1/data CID-2\n"}, stopped, makeDirs, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			machines := map[string]*nameNode{}
			for _, m := range []string{"m1", "m2", "m3", "old"} {
				machines[m] = &nameNode{Runner: remotetest.New(m).On(remotetest.Step("inspect HDFS storage directories"), remotetest.Stdout(c.holds[m]+"end\n")).
					On(remotetest.Any(), remotetest.Stdout(""))}
			}
			f := FileSystem{Spec: three().WithDefaults(), On: func(m string) Machine { return machines[m] }, Leaving: []jvm.Node{{Machine: "old"}}, PreviousDataDirs: []string{"/disk1"}}
			f.Layout = f.Layout.On("/disk2")
			_, err := f.MayStart(t.Context(), c.starts)
			if (err == nil) != (c.why == "") || err != nil && !strings.Contains(err.Error(), c.why) {
				t.Fatalf("got %v, want %q", err, c.why)
			}
			if err != nil {
				return
			}
			if err := f.Prepare(t.Context(), []string{"m1", "m2"}); err != nil {
				t.Fatal(err)
			}
			scripts := machines["m1"].Scripts()
			if got := scripts[len(scripts)-1].Step; got != c.first {
				t.Errorf("before the NameNode starts, its machine was asked to %s, want %s", got, c.first)
			}
		})
	}
}

// A NameNode fails to start if one of its directories is missing.
func TestGuard_CreatesNameDirsBeforeRestart(t *testing.T) {
	n, f := running(t)
	old, added, bin := t.TempDir(), t.TempDir(), t.TempDir()
	f.Layout = f.Layout.On(old, added)
	if err := errors.Join(fleet.MayStop(t.Context(), f, "m2"), fleet.MayStop(t.Context(), f, "m1")); err != nil {
		t.Fatal(err)
	}
	if len(n.Scripts()) != 1 {
		t.Fatalf("%d scripts ran before the restarts, want one, for the NameNode", len(n.Scripts()))
	}
	image := filepath.Join(old, "name", "image")
	const withoutUser = "#!/bin/sh\nwhile [ \"$1\" != -- ]; do shift; done\nshift\nexec \"$@\"\n"
	if err := errors.Join(os.Mkdir(filepath.Dir(image), 0o700), os.WriteFile(image, nil, 0o600), os.WriteFile(filepath.Join(bin, "setpriv"), []byte(withoutUser), 0o700)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	if out, err := exec.Command("sh", "-c", n.Scripts()[0].Text).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, path := range []string{image, filepath.Join(added, "name")} {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
}
