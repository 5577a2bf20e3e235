// Package resttest provides a fake Connect worker with its machine, for unit tests. Its responses have the same form as in
// Kafka 4.4.
//
// This package is not part of weir's public API.
package resttest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/connect/rest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
	"weir/testenv/child"
)

// Connector is a connector with one task.
type Connector struct {
	Config map[string]string
	// State and Trace describe the task.
	State, Trace string
	// Disconnected makes the metrics endpoint report that the task has no connection to its database.
	Disconnected bool
}

// Worker is a worker that requires mutual TLS. Set its fields only while no request is in flight.
type Worker struct {
	net.Dialer
	Connectors map[string]Connector
	// Files holds the machine's files by path.
	Files map[string]string
	// Starting makes every path unknown.
	Starting bool
	// Unhealthy makes the health check fail. Rebalances is the number of changes that are rejected with a conflict.
	Unhealthy  bool
	Rebalances int
	// Invalid returns the key and the message of a validation error, or two empty strings.
	Invalid func(config map[string]string) (key, message string)
	// Changes lists the accepted changes, such as "PUT orders".
	Changes []string

	mu       sync.Mutex
	identity string
	server   *httptest.Server
}

// NewWorker starts a worker on a loopback port.
func NewWorker(t *testing.T) *Worker {
	t.Helper()
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	own, err := ca.Issue("127.0.0.1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair([]byte(own.Certificate), []byte(own.Key))
	if err != nil {
		t.Fatal(err)
	}
	w := &Worker{Connectors: map[string]Connector{}, Files: map[string]string{}, identity: own.Key + own.Certificate + ca.Certificate}
	w.server = child.HTTPServer(t, w)
	w.server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	w.server.TLS.ClientCAs.AppendCertsFromPEM([]byte(ca.Certificate))
	w.server.Config.ErrorLog = log.New(io.Discard, "", 0)
	w.server.StartTLS()
	t.Cleanup(w.server.Close)
	return w
}

// On returns the worker as one on the named machine.
func (w *Worker) On(machine string) rest.Worker {
	return rest.Worker{Machine: machine, Address: w.server.Listener.Addr().String(), On: w}
}

// Machine implements [remote.Runner].
func (*Worker) Machine() string { return "fake" }

// Stop makes the worker refuse connections.
func (w *Worker) Stop() { w.server.Close() }

// Run returns the output of the script that reads the worker's identity, or of the one that reads its files.
func (w *Worker) Run(_ context.Context, script remote.Script) (remote.Result, error) {
	if strings.Contains(script.Text, rest.IdentityFile) {
		return remote.Result{Stdout: []byte(w.identity)}, nil
	}
	var out []byte
	for path, content := range w.Files {
		out = append(out, path+" "+base64.StdEncoding.EncodeToString([]byte(content))+"\n"...)
	}
	return remote.Result{Stdout: out}, nil
}

type object = map[string]any

func (w *Worker) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var config map[string]string
	_ = json.NewDecoder(r.Body).Decode(&config) // most requests have no body
	code, body := w.respond(r.Method, strings.Split(r.URL.Path, "/")[1:], config)
	out.WriteHeader(code)
	_ = json.NewEncoder(out).Encode(body) // the client reports a failed write
}

func (w *Worker) respond(method string, path []string, config map[string]string) (code int, body any) {
	switch {
	case w.Starting:
		return http.StatusNotFound, nil
	case path[0] == "health" && w.Unhealthy:
		return http.StatusServiceUnavailable, object{"status": "starting", "message": "Worker is still starting up."}
	case path[0] == "health":
		return http.StatusOK, object{"status": "healthy"}
	case path[0] == "weir":
		return http.StatusOK, w.metrics()
	case path[0] == "connector-plugins":
		return w.validate(path[1], config)
	case len(path) == 1:
		return http.StatusOK, w.list()
	case w.Rebalances > 0:
		w.Rebalances--
		return http.StatusConflict, object{"message": "Cannot complete request momentarily due to stale configuration"}
	case method == http.MethodPut && config != nil:
		w.Connectors[path[1]] = Connector{Config: config, State: rest.Running}
	case w.Connectors[path[1]].Config == nil:
		return http.StatusNotFound, object{"message": "Connector " + path[1] + " not found"}
	case method == http.MethodDelete:
		delete(w.Connectors, path[1])
	}
	w.Changes = append(w.Changes, method+" "+path[1])
	return http.StatusOK, object{}
}

func (w *Worker) validate(class string, config map[string]string) (code int, body any) {
	if strings.HasSuffix(class, "Missing") {
		return http.StatusInternalServerError, object{"message": "Failed to find any class that implements Connector and which name matches " + class}
	}
	settings := []object{{"value": object{"name": "name", "errors": []string{}}}}
	if w.Invalid != nil {
		if key, message := w.Invalid(config); key != "" {
			settings = append(settings, object{"value": object{"name": key, "errors": []string{message}}})
		}
	}
	return http.StatusOK, object{"configs": settings}
}

func (w *Worker) metrics() object {
	samples := []object{}
	for name, c := range w.Connectors {
		value := map[bool]int{false: 1, true: 0}[c.Disconnected]
		samples = append(samples, object{"name": "weir_connect_source_connected", "labels": object{"connector": name, "task": "0"}, "value": value})
	}
	return object{"samples": samples}
}

func (w *Worker) list() object {
	all, id := object{}, w.server.Listener.Addr().String()
	for name, c := range w.Connectors {
		all[name] = object{
			"info": object{"type": "source", "config": c.Config, "tasks": []object{{"connector": name, "task": 0}}},
			"status": object{
				"connector": object{"state": rest.Running, "worker_id": id},
				"tasks":     []object{{"id": 0, "state": c.State, "trace": c.Trace, "worker_id": id}},
			},
		}
	}
	return all
}
