package testenv

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestEnsure_UsesOnlySelectedEngine(t *testing.T) {
	dir := t.TempDir()
	environment := append(os.Environ(), "DOCKER_CONFIG="+dir, "DOCKER_HOST=", "DOCKER_CONTEXT=", ensureOnly+"="+dir)
	create := exec.CommandContext(testContext(t), "sh", "-ec",
		`for name in current other; do docker context create $name --docker "host=unix://$DOCKER_CONFIG/$name.sock"; done; docker context use current`)
	create.Env = environment
	if out, err := create.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for variable, want := range map[string]string{
		"DOCKER_CONTEXT=":                          "current.sock does not respond",
		"DOCKER_CONTEXT=other":                     "other.sock does not respond",
		"DOCKER_CONTEXT=absent":                    `Docker context "absent"`,
		"DOCKER_HOST=unix://" + dir + "/host.sock": "host.sock does not respond",
	} {
		cmd := exec.CommandContext(testContext(t), os.Args[0])
		cmd.Env = append(environment, variable)
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("%s: got %q, %v, want %q", variable, out, err, want)
		}
	}
}

func TestOpen_UsesDefaultTLSFiles(t *testing.T) {
	engine := testEngine(t, testContext(t)).api.Dialer()
	server := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "engine" },
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return engine(ctx) }},
	})
	dir := t.TempDir()
	create := exec.Command("sh", "-ec", `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=engine -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem; cp cert.pem ca.pem`)
	create.Dir = dir
	out, createErr := create.CombinedOutput()
	pair, err := tls.LoadX509KeyPair(dir+"/cert.pem", dir+"/key.pem")
	if err = errors.Join(createErr, err); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	server.TLS.ClientCAs.AddCert(pair.Leaf)
	server.StartTLS()
	defer server.Close()
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	for config, want := range map[string]string{dir: "pulling ", t.TempDir(): "DOCKER_CERT_PATH"} {
		cmd := exec.CommandContext(testContext(t), os.Args[0])
		cmd.Env = append(os.Environ(), buildOnly+"=-tls", "PATH=", "TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX="+registry.Listener.Addr().String(),
			"DOCKER_CONFIG="+config, "DOCKER_HOST=tcp://"+server.Listener.Addr().String(), "DOCKER_TLS_VERIFY=1", "DOCKER_CERT_PATH=")
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("got %q, %v, want %q", out, err, want)
		}
	}
}
