package layout

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"weir/provision/problem"
)

func TestOr_FillsOnlyEmptyFields(t *testing.T) {
	got := Layout{User: "fams", DataDir: "/home/fams/zk_data"}.Or(Default("zookeeper"))
	want := Layout{
		User: "fams", DataDir: "/home/fams/zk_data", Home: "/var/lib/weir/zookeeper",
		ConfigDir: "/etc/weir/zookeeper", LogDir: "/var/log/weir/zookeeper", TempDir: "/var/lib/weir/tmp/zookeeper",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestDefaultsAreValid(t *testing.T) {
	var p problem.List
	Default("zookeeper").Validate("layout", &p)
	if len(p) > 0 {
		t.Errorf("the default layout has problems: %v", p)
	}
}

func TestValidate_ReportsProblemPaths(t *testing.T) {
	for _, test := range []struct {
		name, path string
		layout     Layout
	}{
		{"uppercase user name", "layout.user", Layout{User: "Fams"}},
		{"user name that looks like an option", "layout.user", Layout{User: "-rf"}},
		{"a relative directory", "layout.dataDir", Layout{DataDir: "var/lib"}},
		{"a top-level directory", "layout.dataDir", Layout{DataDir: "/srv"}},
		{"data in /tmp", "layout.dataDir", Layout{DataDir: "/tmp/kafka-logs"}},
		{"data in /var/tmp", "layout.dataDir", Layout{DataDir: "/var/tmp/kafka-logs"}},
		{"path traversal", "layout.configDir", Layout{ConfigDir: "/etc/weir/../passwd"}},
		{"a path with a space", "layout.logDir", Layout{LogDir: "/var/log/my logs"}},
		{"a path with a specifier", "layout.tempDir", Layout{TempDir: "/var/lib/%n"}},
		{"a path with a new line", "layout.home", Layout{Home: "/var/lib/x\nUser=root"}},
		{"data in the log directory", "layout.dataDir", Layout{DataDir: "/srv/one", LogDir: "/srv/one"}},
	} {
		var p problem.List
		test.layout.Or(Default("kafka")).Validate("layout", &p)
		if len(p) != 1 || p[0].Path != test.path || !strings.Contains(p[0].Message, ";") {
			t.Errorf("%s: got %v, want one problem at %s that says what to write", test.name, p, test.path)
		}
	}
}

func TestValidate_AllowsNonSystemTopLevelDir(t *testing.T) {
	var p problem.List
	Layout{DataDir: "/data", MoreDataDirs: []string{"/kafka-logs"}}.Or(Default("kafka")).Validate("layout", &p)
	if len(p) > 0 {
		t.Errorf("got %v, want no problem", p)
	}
}

func TestConfigFile_RestrictsFilesWithSecrets(t *testing.T) {
	for content, want := range map[string]string{
		"broker.id=0\n": "root 644",
		"a.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;\n": "root 644",
		"ssl.truststore.password=hush\n":                                     "weir-kafka 640",
		"sasl.jaas.config=x.PlainLoginModule required password=\"hush\";\n":  "weir-kafka 640",
		"remote.log.storage.secret.key = hush\nssl.truststore.type=PKCS12\n": "weir-kafka 640",
	} {
		f := Default("kafka").ConfigFile("server.properties", content)
		if got := fmt.Sprintf("%s %o", f.Group, f.Mode); got != want || f.Owner != "root" {
			t.Errorf("%q: got %s:%s, want %s", content, f.Owner, got, want)
		}
	}
}

func TestDirectories_MarksOnlyDataDirs(t *testing.T) {
	l := Default("kafka")
	for _, d := range l.Directories() {
		if d.Data != (d.Path == l.DataDir) {
			t.Errorf("%s: Data is %v", d.Path, d.Data)
		}
	}
}
