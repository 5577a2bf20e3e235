package installer

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// archiveOf returns an archive whose files contain "downloaded".
func archiveOf(t *testing.T, names ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	packed := gzip.NewWriter(&b)
	files := tar.NewWriter(packed)
	for _, name := range names { // Close reports any error
		_ = files.WriteHeader(&tar.Header{Name: name, Size: int64(len("downloaded"))})
		_, _ = files.Write([]byte("downloaded"))
	}
	if err := errors.Join(files.Close(), packed.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// release serves the checksum of one archive and the content of another, unless that is nil.
func release(listed, served []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch name := strings.TrimPrefix(r.URL.Path, "/v"+Version()+"/"); {
		case name == "pulumi-"+Version()+"-checksums.txt":
			fmt.Fprintf(w, "00  pulumi-v%s-windows-x64.zip\n%x  %s\n", Version(), sha256.Sum256(listed), archiveName())
		case name == archiveName() && served != nil:
			_, _ = w.Write(served)
		default:
			http.NotFound(w, r)
		}
	}
}

// stubGo replaces the compiler with a script that requires the pinned module.
func stubGo(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	script := "#!/bin/sh -e\ngrep -q 'pkg/v3 v" + Version() + "' go.mod\ntest -s go.sum\nmkdir bin\nprintf built >\"$3\"\n"
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func contents(dir string) string {
	var all []string
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		text, _ := os.ReadFile(filepath.Join(dir, f.Name()))
		all = append(all, f.Name()+"="+string(text))
	}
	return strings.Join(all, " ")
}

func TestInstall(t *testing.T) {
	stubGo(t)
	complete, incomplete := archiveOf(t, "pulumi/pulumi", "pulumi/pulumi-language-go"), archiveOf(t, "pulumi/pulumi-watch")
	extra := archiveOf(t, "pulumi/pulumi", "pulumi/ops", "pulumi/../../pulumi-other")
	for _, c := range []struct {
		name          string
		server        http.HandlerFunc
		timeout       time.Duration
		want, failure string
	}{
		{name: "verified archive", server: release(complete, complete), want: "pulumi=downloaded pulumi-language-go=downloaded"},
		{name: "unrelated files", server: release(extra, extra), want: "pulumi=downloaded"},
		{name: "checksum mismatch", server: release(complete, extra), failure: "but the release lists"},
		{name: "archive without the CLI", server: release(incomplete, incomplete), failure: "unpack"},
		{name: "missing archive", server: release(complete, nil), want: "pulumi=built"},
		{name: "missing release", server: http.NotFound, want: "pulumi=built"},
		{name: "unlisted platform", server: func(http.ResponseWriter, *http.Request) {}, want: "pulumi=built"},
		{name: "closed connection", server: func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, want: "pulumi=built"},
		{name: "no response", server: func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, timeout: 50 * time.Millisecond, want: "pulumi=built"},
	} {
		t.Run(c.name, func(t *testing.T) {
			server, dir := httptest.NewServer(c.server), filepath.Join(t.TempDir(), "bin")
			defer server.Close()
			err := installer{server.URL, cmp.Or(c.timeout, time.Hour), func(string) {}}.install(t.Context(), dir)
			if (err == nil) != (c.failure == "") || !strings.Contains(fmt.Sprint(err), c.failure) {
				t.Errorf("got the error %v, want %q", err, c.failure)
			}
			if got := contents(dir); got != c.want {
				t.Errorf("got the files %q, want %q", got, c.want)
			}
		})
	}
}

func TestVersion_MatchesEmbeddedEngine(t *testing.T) {
	text, err := os.ReadFile("../../../../../go.mod")
	if want := "github.com/pulumi/pulumi/pkg/v3 v" + Version() + "\n"; err != nil || !strings.Contains(string(text), want) {
		t.Errorf("got a go.mod without %q (error %v), want the CLI's version", want, err)
	}
}
