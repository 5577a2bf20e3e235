package e2e

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"weir/testenv"
)

// archiveRoot is the top-level directory in Apache's release archive.
const archiveRoot = "kafka_2.13-3.9.2/"

const releaseConfig = `config:
  weir:cluster:
    machines: [{name: MACHINE, address: "ADDRESS", hostKey: HOSTKEY}]
    ssh: {privateKeyFile: KEY}
    zookeeper: {heap: 128m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    kafka: {allowAnonymous: true, heap: 256m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1", RELEASE}
`

// writeRelease writes a single-machine stack with the given Kafka release settings.
func (p project) writeRelease(t *testing.T, m testenv.Machine, release string) {
	t.Helper()
	config := strings.NewReplacer("MACHINE", m.Name, "ADDRESS", m.Address, "HOSTKEY", m.HostKey, "KEY", m.PrivateKeyFile, "RELEASE", release).Replace(releaseConfig)
	p.setFile(t, config)
}

// The test builds an archive with Apache's layout from the cached jars, because the real one is a 120 MB
// download from a server that not everyone can reach.
func testRelease_InstalledFromAnArchiveOnlyIfValid(t *testing.T) {
	m := tempMachine(t, 8)
	web := newArchiveServer(t)
	local := newFile(t, "kafka.tgz", string(archive(t, "from a file", nil)))
	t.Setenv("WEIR_CACHE", t.TempDir())
	p := newProject(t, "sources")
	sum := web.add("good", archive(t, "from the web", nil))
	escaping := web.add("escaping", archive(t, "", map[string]string{archiveRoot + "../../../../etc/cron.d/pwned": "* * * * * root id\n"}))
	cut := web.add("cut", archive(t, "", nil))
	bad := strings.Repeat("0bad", 16)

	before := fingerprint(t, m)
	for _, c := range []struct {
		name, release string
		want          []string
	}{
		{"download with a wrong checksum", web.named("good", bad), []string{"/good", "checksum mismatch", "expected " + bad, "got " + sum, "the file was discarded"}},
		{"local file with a wrong checksum", fmt.Sprintf("release: {archive: %s, sha256: %s}", local, bad), []string{local, "checksum mismatch", "expected " + bad, "the file was discarded"}},
		{"truncated download", web.named("cut", cut), []string{"/cut", "unexpected EOF"}},
		{"missing archive", web.named("absent", bad), []string{"/absent", "404 Not Found"}},
		{"path traversal in the archive", web.named("escaping", escaping), []string{"/escaping", "/etc/cron.d/pwned", "must be relative, with no .. or empty elements"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p.writeRelease(t, m, c.release)
			r := p.mustOps(t, 1, "up", "--yes")
			wantAll(t, r.stderr, c.want...)
			wantCleanOutput(t, r, nil)
		})
	}
	wantUnchanged(t, m, before)

	t.Run("from the web", func(t *testing.T) { p.wantReleaseInstalled(t, m, web.named("good", sum), "from the web") })
}

// wantReleaseInstalled installs a release from an archive that has the given NOTICE, and checks that the broker runs it.
func (p project) wantReleaseInstalled(t *testing.T, m testenv.Machine, release, notice string) {
	t.Helper()
	p.writeRelease(t, m, release)
	p.mustOps(t, 0, "up", "--yes", "--no-verify") // the gates still check the broker
	const current = "/opt/weir/kafka/current/"
	wantAll(t, on(t, m, "systemctl is-active weir-kafka; cat "+current+"NOTICE; "+current+"bin/kafka-topics.sh --version"), "active\n", notice, "3.9.2")
}

// archiveServer is an HTTPS server for release archives. Programs started by the test trust its certificate.
type archiveServer struct {
	*httptest.Server
	files map[string][]byte
}

func newArchiveServer(t *testing.T) archiveServer {
	t.Helper()
	a := archiveServer{files: map[string][]byte{}}
	a.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/")
		data, ok := a.files[name]
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(data)))
		if name == "cut" {
			_, _ = w.Write(data[:len(data)/2])
			panic(http.ErrAbortHandler) // drop the connection mid-download
		}
		_, _ = w.Write(data)
	}))
	t.Cleanup(a.Close)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Certificate().Raw})
	t.Setenv("SSL_CERT_FILE", newFile(t, "certificate", string(certificate)))
	return a
}

// add serves a file and returns its SHA-256 checksum.
func (a archiveServer) add(name string, data []byte) string {
	a.files[name] = data
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// named returns the stack file setting that selects a file on this server with the given checksum.
func (a archiveServer) named(name, sum string) string {
	return fmt.Sprintf("release: {archive: %s/%s, sha256: %s}", a.URL, name, sum)
}

// archive returns a Kafka distribution with Apache's layout: the same jars as weir's release, but different
// scripts and config, and the given NOTICE. If others is not nil, the archive contains only those files.
func archive(t *testing.T, notice string, others map[string]string) []byte {
	t.Helper()
	var b bytes.Buffer
	compressed, err := gzip.NewWriterLevel(&b, gzip.NoCompression) // jars are already compressed
	if err != nil {
		t.Fatal(err)
	}
	w := tar.NewWriter(compressed)
	if others == nil {
		copyJars(t, w)
		others = map[string]string{
			archiveRoot + "NOTICE": notice, archiveRoot + "bin/kafka-topics.sh": "#!/bin/sh\necho this is not weir's\n",
			archiveRoot + "config/server.properties": "broker.id=0\n",
		}
	}
	for name, text := range others {
		add(t, w, &tar.Header{Name: name, Mode: 0o755, Size: int64(len(text))}, strings.NewReader(text))
	}
	if err := errors.Join(w.Close(), compressed.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// copyJars writes the jars from weir's release to w, at the paths that Apache's archive uses.
func copyJars(t *testing.T, w *tar.Writer) {
	t.Helper()
	software, err := kafkaTree(t).Open()
	if err != nil {
		t.Fatal(err)
	}
	defer software.Close()
	for from := tar.NewReader(software); ; {
		h, err := from.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(h.Name) == ".jar" {
			add(t, w, &tar.Header{Name: archiveRoot + "libs/" + filepath.Base(h.Name), Mode: 0o644, Size: h.Size}, from)
		}
	}
}

func add(t *testing.T, w *tar.Writer, h *tar.Header, content io.Reader) {
	t.Helper()
	if err := w.WriteHeader(h); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(w, content); err != nil {
		t.Fatal(err)
	}
}
