package kafka_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/release"
	"weir/provision/release/plugin"
)

func namedPlugin(name string, isolated bool) plugin.Plugin {
	return plugin.Plugin{Name: name, Archive: "https://example.com/" + name + ".jar", SHA256: strings.Repeat("a", 64), Isolated: isolated}
}

func TestWithPlugins_KafkaComesFirstOnClassPath(t *testing.T) {
	for _, version := range kafka.Supported() {
		base, err := kafka.Release(version)
		if err != nil {
			t.Fatal(err)
		}
		if l, err := kafka.WithPlugins(base, nil, ""); err != nil || !slices.Equal(l.Items, base.Items) {
			t.Errorf("%s: the release changed without plugins: %v", version, err)
		}
		l, err := kafka.WithPlugins(base, []plugin.Plugin{namedPlugin("b", false), namedPlugin("own", true), namedPlugin("a", false)}, "")
		if err = errors.Join(err, l.Validate()); err != nil {
			t.Fatal(err)
		}
		const want = `$root/libs/*:$root/plugins/b/*:$root/plugins/a/*" "$@"`
		if !slices.ContainsFunc(l.Items, func(i release.Item) bool { return strings.Contains(i.Text, want) }) || len(l.Items) != len(base.Items)+3 {
			t.Errorf("%s: want three more files and the class path %s", version, want)
		}
	}
}

func TestStates_NoClassCheckWithoutClasses(t *testing.T) {
	s := kafkatest.Combined("4.4.0")
	s.Secrets = map[string]string{"some.password": "x"}
	s.Config = map[string]string{
		"leftover.class": "com.example.Unread", "group.consumer.assignors": "uniform,range", "config.providers.unlisted.class": "com.example.Unread",
		"remote.log.storage.manager.class.name": "com.example.Disabled",
	}
	states, err := kafka.States(s)
	if err != nil || states["m1"].Precheck != nil {
		t.Errorf("got a precheck or the error %v", err)
	}
}

func TestCheckDynamicClasses(t *testing.T) {
	s := kafkatest.Combined("4.4.0")
	s.Config = map[string]string{"metric.reporters": "com.example.Declared"}
	for value, refused := range map[string]bool{"com.example.Declared": false, "org.apache.kafka.common.metrics.JmxReporter": false, "com.example.Other": true} {
		if err := s.CheckDynamicClasses(s.Brokers[0], map[string]string{"metric.reporters": value, "num.io.threads": "9"}); (err != nil) != refused {
			t.Errorf("%s: got %v, want an error: %t", value, err, refused)
		}
	}
	with := s
	with.Plugins = []plugin.Plugin{namedPlugin("a", false)}
	if with.ReplacesPlugins(s) || with.ReplacesPlugins(with) || !s.ReplacesPlugins(with) {
		t.Error("want only the removal to count as a replacement")
	}
}

// classFile returns the smallest class file that extends super and needs the given Java version.
func classFile(name, super string, java byte) []byte {
	b := []byte{0xca, 0xfe, 0xba, 0xbe, 0, 0, 0, java + 44, 0, 5}
	for i, class := range []string{name, super} {
		b = append(append(b, 1, 0, byte(len(class))), class...) // a string
		b = append(b, 7, 0, byte(2*i+1))                        // a class with that name
	}
	return append(b, 0, 0x21, 0, 2, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0)
}

// The check runs in a real shell and JVM, with Kafka's JARs.
func TestClassCheck_WithJVM(t *testing.T) {
	software := kafkatest.Software(t, "4.4.0")
	const object, reporter = "java/lang/Object", "org/apache/kafka/common/metrics/JmxReporter"
	jars := map[string]map[string][]byte{
		"shared": {"a/Good": classFile("a/Good", reporter, 11), "a/Orphan": classFile("a/Orphan", "a/Absent", 11), "a/Future": classFile("a/Future", object, 99)},
		"own":    {"b/Manager": classFile("b/Manager", object, 11), "b/Backend": classFile("b/Backend", object, 11)},
		"future": {"c/Library": classFile("c/Library", object, 99)},
		"fat":    {"d/Manager": classFile("d/Manager", object, 11), reporter: classFile(reporter, object, 11)},
	}
	const (
		enable, manager, classPath = "remote.log.storage.system.enable", "remote.log.storage.manager.class.name", "remote.log.storage.manager.class.path"
		login                      = "listener.name.plaintext.plain.sasl.jaas.config"
	)
	for name, c := range map[string]struct {
		plugins            []plugin.Plugin
		config, controller map[string]string
		secrets            map[string]string
		want               []string
	}{
		"all present": {
			plugins: []plugin.Plugin{namedPlugin("shared", false), namedPlugin("own", true)},
			config: map[string]string{
				"metric.reporters": "org.apache.kafka.common.metrics.JmxReporter, a.Good", "group.consumer.assignors": "uniform",
				enable: "true", manager: "b.Manager", classPath: "/opt/weir/kafka/current/plugins/own/*", "rsm.config.storage.backend.class": "b.Backend",
			},
			secrets: map[string]string{login: `com.sun.security.auth.module.Krb5LoginModule required password="hunter2";`},
		},
		"last plugin removed": {
			config:     map[string]string{"metric.reporters": "a.Good", "client.quota.callback.class": "a.Quota", "authorizer.class.name": "Authorizer"},
			controller: map[string]string{"create.topic.policy.class.name": "a.Policy"},
			secrets:    map[string]string{login: `a.Login required password="hunter2";`},
			want:       []string{"metric.reporters: class a.Good was not found", "a.Quota was not", "class Authorizer was not", "a.Policy was not", login + ": class a.Login was not"},
		},
		"unusable classes": {
			plugins: []plugin.Plugin{namedPlugin("shared", false), namedPlugin("own", true), namedPlugin("future", false)},
			config:  map[string]string{"metric.reporters": "a.Orphan,a.Future", enable: "true", manager: "b.Manager", "setting.of.plugin.class": "a.Typo"},
			want: []string{
				"a.Orphan needs the missing class a.Absent", "a.Future needs a newer Java", "future.jar of plugin future was compiled for Java 99",
				"b.Manager is in the isolated plugin own", "a.Typo was not found",
			},
		},
		"shadowing": {
			plugins: []plugin.Plugin{namedPlugin("fat", true)},
			config:  map[string]string{enable: "true", manager: "d.Manager", classPath: "/opt/weir/kafka/current/plugins/fat/*"},
			want:    []string{"fat.jar of plugin fat would shadow Kafka's own " + reporter},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.Symlink(software+"/libs", dir+"/libs"); err != nil {
				t.Fatal(err)
			}
			for _, p := range c.plugins {
				writeJAR(t, filepath.Join(dir, p.Dir(), p.Name+".jar"), jars[p.Name])
			}
			s := kafkatest.Dedicated()
			s.Controllers[0].Machine, s.Controllers[0].Address = s.Brokers[0].Machine, s.Brokers[0].Address
			s.Controllers = s.Controllers[:1]
			s.Plugins, s.Config, s.ControllerConfig, s.Secrets = c.plugins, c.config, c.controller, c.secrets
			states, err := kafka.States(s)
			if err != nil {
				t.Fatal(err)
			}
			script := states[s.Brokers[0].Machine].Precheck.Script
			if strings.Contains(script, "hunter2") {
				t.Error("the script contains a secret")
			}
			shell := exec.CommandContext(t.Context(), "sh", "-uc", script)
			shell.Env = append(os.Environ(), "release="+dir, "staged="+t.TempDir())
			output, err := shell.CombinedOutput()
			if (err != nil) != (len(c.want) > 0) || err != nil && strings.Count(string(output), "\n") != len(c.want)+1 {
				t.Errorf("got %v, want %d findings and a hint:\n%s", err, len(c.want), output)
			}
			for _, finding := range c.want {
				if !strings.Contains(string(output), finding) {
					t.Errorf("want %q in:\n%s", finding, output)
				}
			}
		})
	}
}

func TestClassCheck_ReportsItsOwnFailure(t *testing.T) {
	const brokenJava = "timeout() { echo 'Module jdk.compiler not found' >&2; return 1; }\n"
	for want, plugins := range map[string][]plugin.Plugin{
		"warning: the classes that the settings name were not checked: Module jdk.compiler": nil,
		"cannot check the plugins: Module jdk.compiler":                                     {namedPlugin("a", false)},
	} {
		s := kafkatest.Combined("4.4.0")
		s.Plugins, s.Config = plugins, map[string]string{"metric.reporters": "a.Reporter"}
		states, err := kafka.States(s)
		if err != nil {
			t.Fatal(err)
		}
		shell := exec.CommandContext(t.Context(), "sh", "-uc", brokenJava+states[s.Brokers[0].Machine].Precheck.Script)
		shell.Env = append(os.Environ(), "release=/none", "staged="+t.TempDir())
		if output, err := shell.CombinedOutput(); (err != nil) != (plugins != nil) || !strings.HasPrefix(string(output), want) {
			t.Errorf("got %q and %v, want %q", output, err, want)
		}
	}
}

func writeJAR(t *testing.T, file string, classes map[string][]byte) {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, content := range classes {
		f, err := w.Create(name + ".class")
		if err == nil {
			_, err = f.Write(content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(w.Close(), os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, b.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}
