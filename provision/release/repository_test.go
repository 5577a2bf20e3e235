package release_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"weir/provision/release"
)

// artifacts returns a lock and a Maven repository for it. The content of each artifact is its path.
func artifacts() (l release.Lock, repository http.Handler, requests *atomic.Int64) {
	l, requests = release.Lock{Name: "kafka", Version: "1"}, new(atomic.Int64)
	for _, a := range []struct{ place, coordinate, path string }{
		{"a", "org.example:core_2.13:1.0", "/org/example/core_2.13/1.0/core_2.13-1.0.jar"},
		{"b", "org.example:native:2:linux-x86_64@tar.gz", "/org/example/native/2/native-2-linux-x86_64.tar.gz"},
	} {
		l.Items = append(l.Items, release.Item{Place: a.place, Maven: a.coordinate, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(a.path))), Size: int64(len(a.path))})
	}
	return l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		_, _ = io.WriteString(w, r.URL.Path)
	}), requests
}

func TestFetch_RunsMavenOnlyIfConfigured(t *testing.T) {
	const (
		user, global = ".m2/settings.xml", "maven/conf/settings.xml"
		mirror       = "<settings><mirrors><mirror><mirrorOf>*</mirrorOf></mirror></mirrors></settings>"
	)
	for _, c := range []struct {
		name, file, content, options string
		maven                        bool
	}{
		{name: "no settings", file: "unrelated"},
		{name: "default settings", file: global, content: `<settings xmlns="x"><proxies><!-- <proxy/> --></proxies><mirrors><mirror><blocked>true</blocked></mirror></mirrors></settings>`},
		{name: "unrelated options", file: user, content: "\ufeff<settings/>\r\n", options: "-Xmx1g -Dmaven.repo.local=/cache"},
		{name: "mirror", file: user, content: mirror, maven: true},
		{name: "global mirror", file: global, content: mirror, maven: true},
		{name: "proxy", file: user, content: "<settings><proxies><proxy/></proxies></settings>", maven: true},
		{name: "credentials", file: user, content: "<settings><servers><server/></servers></settings>", maven: true},
		{name: "repository", file: user, content: "<settings><profiles><profile><repositories><repository/></repositories></profile></profiles></settings>", maven: true},
		{name: "UTF-16", file: user, content: "\xff\xfe<\x00s\x00", maven: true},
		{name: "JVM proxy", file: "unrelated", options: "-Dhttps.proxyHost=gateway", maven: true},
		{name: "another settings file", file: ".mavenrc", content: `MAVEN_ARGS="-s /etc/ci.xml"`, maven: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			home := t.TempDir()
			for name, value := range map[string]string{"HOME": home, "MAVEN_OPTS": c.options, "MAVEN_ARGS": "", "JAVA_TOOL_OPTIONS": ""} {
				t.Setenv(name, value)
			}
			for _, dir := range []string{".m2", "maven/conf", "maven/bin"} {
				if err := os.MkdirAll(filepath.Join(home, dir), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			if err := os.WriteFile(filepath.Join(home, c.file), []byte(c.content), 0o644); err != nil {
				t.Fatal(err)
			}
			l, repository, requests := artifacts()
			server := httptest.NewServer(repository)
			defer server.Close()
			s := &release.Store{Dir: t.TempDir(), Repository: server.URL, Maven: script(t, home+"/maven/bin", "echo Maven ran; exit 1")}
			err := s.Fetch(t.Context(), l)
			if c.maven && (!strings.Contains(fmt.Sprint(err), "Maven ran") || requests.Load() > 0) || !c.maven && err != nil {
				t.Errorf("got %v after %d direct requests, want Maven to run: %t", err, requests.Load(), c.maven)
			}
		})
	}
}

func TestFetch_WithoutMaven_RejectsWrongChecksum(t *testing.T) {
	l, repository, _ := artifacts()
	server := httptest.NewServer(repository)
	defer server.Close()
	l.Items[0].SHA256 = hash
	s := &release.Store{Dir: t.TempDir(), Repository: server.URL, Maven: "no-such-mvn"}
	if err := s.Fetch(t.Context(), l); !isMismatch(err) {
		t.Errorf("got %v, want a MismatchError", err)
	}
}

// net/http reads the proxy variables once, so the test runs in a new process.
func TestFetch_WithoutMaven_UsesHTTPSProxy(t *testing.T) {
	const isolated = "WEIR_TEST_ISOLATED"
	if os.Getenv(isolated) == "" {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		cmd.Env = []string{isolated + "=1", "TMPDIR=" + t.TempDir()}
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	l, repository, requests := artifacts()
	server := httptest.NewTLSServer(repository)
	defer server.Close()
	trust := server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	trust.ServerName = server.Certificate().DNSNames[0]
	http.DefaultTransport.(*http.Transport).TLSClientConfig = trust
	proxy := httptest.NewServer(tunnelTo(server.Listener.Addr().String()))
	t.Setenv("HTTPS_PROXY", proxy.URL)
	fetch := func(repository string) error { // only the proxy can reach these names
		return (&release.Store{Dir: t.TempDir(), Repository: repository, Maven: "no-such-mvn"}).Fetch(t.Context(), l)
	}
	if err := fetch("https://repository.invalid"); err != nil || requests.Load() != 2 {
		t.Errorf("got %v after %d requests, want 2 downloads", err, requests.Load())
	}
	proxy.Close()
	err := fetch("https://other.invalid")
	for _, want := range []string{"proxyconnect", "HTTPS_PROXY", "settings.xml"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("while the proxy is down: got %v, want %q in the error", err, want)
		}
	}
}

// tunnelTo returns a proxy that connects every CONNECT request to address.
func tunnelTo(address string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()
		server, err := net.Dial("tcp", address)
		if err != nil {
			return
		}
		defer server.Close()
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(server, client) }()
		_, _ = io.Copy(client, server)
	}
}

func TestFetch_ExplainsUntrustedServer(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	item := release.Item{Place: "a", URL: server.URL + "/a.jar", SHA256: strings.Repeat("0", 64)}
	store := release.Store{Dir: t.TempDir()}
	_, err := store.Pack(t.Context(), release.Lock{Name: "kafka", Version: "1", Items: []release.Item{item}})
	want := "the certificate of the download server " + server.Listener.Addr().String() +
		" is signed by a CA that is not in this host's trust store"
	if err == nil || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "release kafka 1") != 1 {
		t.Errorf("got %v, want the release once, and %q", err, want)
	}
}
