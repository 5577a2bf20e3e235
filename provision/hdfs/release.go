package hdfs

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"

	"weir/provision/machine/jvm"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// ReleaseName and Version identify the Hadoop release.
const (
	ReleaseName = "hadoop"
	Version     = "3.5.0"
)

//go:generate go run ../release/lockgen -name hadoop -version 3.5.0 -o ../release/locks/hadoop-3.5.0.yaml org.apache.hadoop:hadoop-hdfs:3.5.0 org.apache.hadoop:hadoop-hdfs-client:3.5.0 org.apache.hadoop:hadoop-common:3.5.0

//go:embed bin/hdfs
var program string

// page is a placeholder for the web UI of the Apache distribution, which is not in any jar. The servers do not
// start without its directory.
const page = "<!DOCTYPE html><title>HDFS</title><p>This server has no pages. Its state is at <a href=\"/jmx\">/jmx</a>.\n"

// Release returns the lock for the Hadoop release: the jars from the committed lock file, plus bin/hdfs, which
// runs the servers and tools.
var Release = sync.OnceValues(func() (release.Lock, error) {
	l, err := release.Named(ReleaseName, Version)
	if err != nil {
		return release.Lock{}, err
	}
	items := []release.Item{{Place: "bin/hdfs", Text: program, Executable: true}}
	for _, server := range []string{"hdfs", "secondary", "datanode"} {
		items = append(items, release.Item{Place: "webapps/" + server + "/index.html", Text: page})
	}
	l = l.With(items...)
	return l, l.Validate()
})

// toolScript runs bin/hdfs as the HDFS superuser. On failure, it prints only errors and warnings.
const toolScript = `export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HADOOP_CONF_DIR=%s HADOOP_OPTS=%s
cd /
said=$(setpriv --reuid=%[3]s --regid=%[3]s --init-groups -- %[4]s 2>&1) || {
  printf '%%s\n' "$said" | grep -E ' (ERROR|WARN) |Exception|not found' | tail -n 5 >&2
  exit 1
}
`

// hdfs runs a bin/hdfs command on the NameNode's machine.
func (f FileSystem) hdfs(ctx context.Context, step string, arguments ...string) error {
	home := f.Spec.Release.Link()
	if f.Spec.Release.Digest != "" { // the link does not exist before the first start
		home = f.Spec.Release.Dir()
	}
	command := append([]string{home + "/bin/hdfs"}, arguments...)
	text := fmt.Sprintf(toolScript, remote.Quote(f.Layout.ConfigDir), remote.Quote(f.java(f.Heap)), remote.Quote(f.Layout.User), remote.QuoteAll(command...))
	_, err := f.On(f.NameNode.Machine).Run(ctx, remote.Script{Step: step, Text: text, Root: true})
	return err
}

// SparkUser owns [SparkDir], the HDFS directory for the checkpoints of Spark jobs.
const (
	SparkUser = "spark"
	SparkDir  = "/spark"
)

// makeDirectories creates Spark's directory as the NameNode's user, who is the superuser.
func (f FileSystem) makeDirectories(ctx context.Context) error {
	var status struct {
		FileStatus struct {
			Owner string `json:"owner"`
		}
	}
	err := f.web(ctx, http.MethodGet, "GETFILESTATUS", nil, &status)
	if statusErr, ok := errors.AsType[*jvm.StatusError](err); ok && statusErr.Code == http.StatusNotFound {
		err = f.web(ctx, http.MethodPut, "MKDIRS", nil, &struct{}{})
	}
	if err != nil || status.FileStatus.Owner == SparkUser {
		return err
	}
	return f.web(ctx, http.MethodPut, "SETOWNER", url.Values{"owner": {SparkUser}}, &struct{}{})
}

// web calls a WebHDFS operation on Spark's directory.
func (f FileSystem) web(ctx context.Context, method, operation string, options url.Values, into any) error {
	query := url.Values{"op": {operation}, "user.name": {f.Layout.User}}
	for key, value := range options {
		query[key] = value
	}
	at := address.WithPort(f.NameNode.Address, NameNodeHTTPPort)
	return jvm.Request(ctx, f.On(f.NameNode.Machine), requestTimeout, method, "http://"+at+"/webhdfs/v1"+SparkDir+"?"+query.Encode(), into)
}
