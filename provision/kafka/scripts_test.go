package kafka_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/release"
)

func TestScripts_MainClassesExist_WithJVM(t *testing.T) {
	mainClass := regexp.MustCompile(`<-cp>\n.*\n(?:<-.*\n)*<(.+)>`)
	for _, v := range kafka.AllSeries() {
		t.Run(v.Name, func(t *testing.T) {
			tr, jars := newTreeOf(t, v.Name), serverJars(t, v.Name)
			scripts, err := filepath.Glob(tr.dir + "/bin/*-*.sh")
			if err != nil || len(scripts) < len(kafka.Tools(v.Name)) {
				t.Fatalf("found the scripts %q: %v", scripts, err)
			}
			for _, script := range scripts {
				name := filepath.Base(script)
				if name == "kafka-run-class.sh" || strings.HasSuffix(name, "-stop.sh") {
					continue
				}
				stdout, stderr, _ := tr.run(t, nil, name, tr.dir+"/etc/producer.properties")
				class := mainClass.FindStringSubmatch(stdout)
				if class == nil {
					t.Errorf("%s starts no class: %s", name, stderr)
				} else if !slices.ContainsFunc(jars, func(jar fs.FS) bool { return hasMain(jar, class[1]) }) {
					t.Errorf("%s starts %s, which is not a main class of this release", name, class[1])
				}
			}
		})
	}
}

// hasMain looks for the name and the descriptor of main in the constant pool of a class.
func hasMain(jar fs.FS, class string) bool {
	code, _ := fs.ReadFile(jar, strings.ReplaceAll(class, ".", "/")+".class") // a missing class has no code
	return bytes.Contains(code, []byte("\x00\x04main")) && bytes.Contains(code, []byte("([Ljava/lang/String;)V"))
}

// serverJars downloads and opens the Kafka and ZooKeeper jars of a release.
func serverJars(t *testing.T, version string) (jars []fs.FS) {
	t.Helper()
	lock, err := kafka.Release(version)
	if err != nil {
		t.Fatal(err)
	}
	lock.Items = slices.DeleteFunc(lock.Items, func(i release.Item) bool {
		return !strings.HasPrefix(i.Maven, "org.apache.kafka:") && !strings.HasPrefix(i.Maven, "org.apache.zookeeper:")
	})
	cache, err := release.DefaultDir()
	if err != nil {
		t.Fatal(err)
	}
	dir, err := (&release.Store{Dir: cache, Sources: release.DefaultSources()}).Link(t.Context(), lock)
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range lock.Items {
		jar, err := zip.OpenReader(filepath.Join(dir, i.Place))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { jar.Close() })
		jars = append(jars, jar)
	}
	return jars
}

func TestTools_ReplaceWrongConfigCommand(t *testing.T) {
	stdout, _, _ := newTreeOf(t, kafka.WrongConfigCommand).run(t, nil, "kafka-configs.sh")
	if !strings.Contains(stdout, "<kafka.admin.ConfigCommand>") {
		t.Errorf("got the arguments\n%s", stdout)
	}
}

// The Go source is searched without its comments and tests, which leaves its messages and commands.
func TestScripts_NamedInMessagesAndManualAreShipped(t *testing.T) {
	needs := map[string]kafka.Feature{"kafka-share-groups.sh": kafka.MovedTools}
	named := namedScripts(t)
	if named["kafka-consumer-perf-test.sh"] == "" || named["kafka-topics.sh"] == "" {
		t.Fatalf("the search is broken: it found %q", named)
	}
	for _, v := range kafka.AllSeries() {
		if !v.Features.Has(kafka.BrokerClients) { // most of the tools did not exist yet
			continue
		}
		tr := newTreeOf(t, v.Name)
		for name, file := range named {
			applies := v.Features.Has(needs[name]) && (v.Runs(kafka.ZooKeeper) || !strings.HasPrefix(name, "zookeeper-"))
			if _, err := os.Stat(tr.dir + "/bin/" + name); err != nil && applies {
				t.Errorf("%s names %s, which is not installed with Kafka %s", file, name, v.Name)
			}
		}
	}
}

// namedScripts returns each Kafka script that weir or its manual names, with one file that names it.
func namedScripts(t *testing.T) map[string]string {
	script, comment := regexp.MustCompile(`\b(kafka|zookeeper|connect)-[a-z0-9-]+\.sh\b`), regexp.MustCompile(`(?m)^\s*//.*$`)
	named, repository := map[string]string{}, os.DirFS("../..")
	for _, root := range []string{"README.md", "docs", "infra", "jobs", "ops", "provision"} {
		err := fs.WalkDir(repository, root, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !slices.Contains([]string{".go", ".md", ".sh", ".java"}, filepath.Ext(file)) || strings.HasSuffix(file, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(repository, file)
			if !bytes.Contains(text, []byte(".sh")) || strings.HasPrefix(file, "provision/kafka/bin/") {
				return err
			}
			for _, name := range script.FindAll(comment.ReplaceAll(text, nil), -1) {
				named[string(name)] = file
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return named
}
