package plugin

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/machine/layout"
	"weir/provision/problem"
	"weir/provision/release"
)

func TestValidate(t *testing.T) {
	sum, maven := strings.Repeat("aB", 32), []string{"g:a:1"}
	for _, c := range []struct {
		name    string
		plugins []Plugin
		want    string
	}{
		{"valid", []Plugin{{Name: "a", Maven: []string{"g:a:1.Final:all"}, Exclude: []string{"b-c", "*"}}, {Name: "b", Archive: "https://example.com/b.zip", SHA256: sum}}, ""},
		{"path as name", []Plugin{{Name: "../libs", Maven: maven}}, "plugins[0].name: invalid name"},
		{"duplicate", []Plugin{{Name: "a", Maven: maven}, {Name: "a", Maven: maven}}, "plugins[1].name: duplicate"},
		{"no source", []Plugin{{Name: "a"}}, "has no source"},
		{"two sources", []Plugin{{Name: "a", Maven: maven, Archive: "a.jar"}}, "has both"},
		{"no version", []Plugin{{Name: "a", Maven: []string{"g:a"}}}, "maven[0]: must have the form"},
		{"snapshot", []Plugin{{Name: "a", Maven: []string{"g:a:1-SNAPSHOT"}}}, "cannot be locked"},
		{"checksum for Maven", []Plugin{{Name: "a", Maven: maven, SHA256: sum}}, "applies only to archive"},
		{"no checksum", []Plugin{{Name: "a", Archive: "a.jar"}}, "sha256: must be"},
		{"HTTP", []Plugin{{Name: "a", Archive: "http://example.com/a.jar", SHA256: sum}}, "HTTPS"},
		{"credentials", []Plugin{{Name: "a", Archive: "https://u:p@example.com/a.jar", SHA256: sum}}, "without credentials"},
		{"excluded group", []Plugin{{Name: "a", Maven: maven, Exclude: []string{"g:b"}}}, "exclude[0]: must be an artifact name"},
	} {
		var p problem.List
		Validate("plugins", c.plugins, &p)
		if err := p.Err(); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestRead_RoundTrip(t *testing.T) {
	l := layout.Default("kafka")
	if files := Files(l, nil); files != nil {
		t.Errorf("got %v without plugins", files)
	}
	want := []Plugin{{Name: "a", Maven: []string{"g:a:1"}, Exclude: []string{"b"}, Isolated: true}, {Name: "b", Archive: "/b.zip", SHA256: strings.Repeat("a", 64)}}
	f := Files(l, want)[0]
	if got, err := Read(map[string]string{f.Path: f.Content}, l.ConfigDir); err != nil || !slices.EqualFunc(got, want, Plugin.Equal) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
	for _, damaged := range []string{"[{", `[{"name": "a"}]`} {
		if _, err := Read(map[string]string{f.Path: damaged}, l.ConfigDir); err == nil || !strings.Contains(err.Error(), f.Path) {
			t.Errorf("%s: got %v, want an error that names the file", damaged, err)
		}
	}
}

func base() release.Lock {
	return release.Lock{Name: "kafka", Version: "1", Items: []release.Item{{Place: "libs/kafka.jar", Text: "kafka"}}}
}

// archive writes a plugin's file in the format that its name implies.
func archive(t *testing.T, name string, entries ...string) Plugin {
	t.Helper()
	var b bytes.Buffer
	switch filepath.Ext(name) {
	case ".zip":
		w := zip.NewWriter(&b)
		for _, entry := range entries {
			f, _ := w.Create(entry)
			fmt.Fprint(f, entry)
		}
		w.Close()
	case ".tgz":
		z := gzip.NewWriter(&b)
		w := tar.NewWriter(z)
		for _, entry := range entries {
			w.WriteHeader(&tar.Header{Name: entry, Size: int64(len(entry))})
			fmt.Fprint(w, entry)
		}
		w.Close()
		z.Close()
	default:
		b.WriteString("PK and so on")
	}
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return Plugin{Name: "p", Archive: file, SHA256: fmt.Sprintf("%X", sha256.Sum256(b.Bytes())), Exclude: []string{"unwanted"}}
}

func TestAdd_Archives(t *testing.T) {
	entries := []string{
		"p/README.md", "p/lib/p-1.0.jar", "p/copy/p-1.0.jar", "__MACOSX/p/._p-1.0.jar", "p/lib/unwanted-2.1.Final.jar", "p/unwanted-extra-2.1.JAR",
		"p/lib/kafka-clients-3.6.0.jar", "p/lib/kafka_2.13-3.6.0.jar", "p/lib/slf4j-log4j12-1.7.36.jar",
	}
	const selected = "plugins/p/p-1.0.jar plugins/p/unwanted-extra-2.1.jar"
	changed, missing := archive(t, "p.jar"), archive(t, "p.jar")
	changed.SHA256, missing.Archive = strings.Repeat("0", 64), missing.Archive+".gone"
	for name, c := range map[string]struct {
		plugin        Plugin
		want, wantErr string
	}{
		"zip":            {plugin: archive(t, "p.zip", entries...), want: selected},
		"tar":            {plugin: archive(t, "p.tgz", entries...), want: selected},
		"single JAR":     {plugin: archive(t, "p.JAR"), want: "plugins/p/p.jar"},
		"no JARs":        {plugin: archive(t, "p.zip", "README.md"), wantErr: "no files to install in plugins/p"},
		"parent path":    {plugin: archive(t, "p.zip", "../libs/kafka.jar"), wantErr: "invalid path"},
		"damaged zip":    {plugin: archive(t, "p.bin"), wantErr: "not a valid zip"},
		"wrong checksum": {plugin: changed, wantErr: "has the checksum"},
		"missing file":   {plugin: missing, wantErr: "no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			store := release.Store{Dir: t.TempDir()}
			for range 2 { // the second time uses the cached file list
				l, err := Add(base(), []Plugin{c.plugin}, "")
				if err == nil {
					_, err = store.Pack(t.Context(), l)
				}
				if err == nil {
					l, err = store.Resolve(t.Context(), l)
				}
				if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
					t.Fatalf("got the error %v, want %q", err, c.wantErr)
				}
				if got := places(l.Items); err == nil && got != "libs/kafka.jar "+c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}
			}
		})
	}
}

func places(items []release.Item) string {
	var all []string
	for _, i := range items {
		all = append(all, i.Place)
	}
	return strings.Join(all, " ")
}

func TestAdd_ReportsMissingLockFile(t *testing.T) {
	_, err := Add(base(), []Plugin{{Name: "p", Maven: []string{"g:a:1"}, Exclude: []string{"b"}}}, t.TempDir())
	unlocked, ok := errors.AsType[*release.UnlockedError](err)
	if !ok {
		t.Fatalf("got %v, want an UnlockedError", err)
	}
	if c := unlocked.Coordinates; c.Dir != "plugins/p" || !slices.Contains(c.Exclude, "*:b") || !slices.Contains(c.Exclude, "*:kafka-clients") {
		t.Errorf("got %+v", c)
	}
}

func TestClassPath_HasOneVersionOfEachLibrary(t *testing.T) {
	for _, c := range []struct{ name, listed, dependency, want, wantErr string }{
		{"new library", "g:p:1", "g:new:1", "g:p:1 g:new:1", ""},
		{"same name in another group", "g:p:1", "other:json:2", "g:p:1 other:json:2", ""},
		{"Kafka's library", "g:p:1", "g:json:2", "g:p:1", ""},
		{"Kafka's library is listed", "g:json:2", "g:new:1", "", "cannot replace g:json:1"},
		{"another plugin's library", "g:p:1", "g:http:1", "g:p:1", ""},
		{"another version of that library", "g:p:1", "g:http:2", "", "conflicts with g:http:1 of plugin first"},
	} {
		shared := classPath{}
		shared.add(release.Item{Maven: "g:json:1"}, "")
		shared.add(release.Item{Maven: "g:http:1"}, "first")
		added, err := shared.join(Plugin{Name: "p", Maven: []string{c.listed}}, []release.Item{{Place: c.listed, Maven: c.listed}, {Place: c.dependency, Maven: c.dependency}})
		if places(added) != c.want || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %q, %v, want %q, %q", c.name, places(added), err, c.want, c.wantErr)
		}
	}
}

func TestAdd_RelativeArchiveIsTheSameInEveryCheckout(t *testing.T) {
	var digests []string
	for _, prefix := range []string{"", "", "~/"} {
		p := archive(t, "p.jar")
		root := filepath.Dir(p.Archive)
		if p.Archive = prefix + "p.jar"; prefix != "" {
			t.Setenv("HOME", root)
			root = t.TempDir()
		}
		l, err := Add(base(), []Plugin{p}, root)
		if err != nil {
			t.Fatal(err)
		}
		digest, err := l.Digest()
		if err != nil {
			t.Fatal(err)
		}
		digests = append(digests, digest)
	}
	if len(slices.Compact(digests)) != 1 {
		t.Errorf("got the digests %q, want only one", digests)
	}
}
