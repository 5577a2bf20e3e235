package spark

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"weir/provision/inventory"
	"weir/provision/remote"
)

func TestConsoles_ProxiesWorkersAndDrivers(t *testing.T) {
	page := func(name string, more func(w http.ResponseWriter, path string) bool) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !more(w, r.URL.Path) {
				fmt.Fprintf(w, "%s %s", name, r.URL)
			}
		}))
		t.Cleanup(s.Close)
		return strings.TrimPrefix(s.URL, "http://")
	}
	worker := page("worker", func(http.ResponseWriter, string) bool { return false })
	driver := page("driver", func(w http.ResponseWriter, path string) bool {
		switch path {
		case "/api/v1/applications":
			fmt.Fprint(w, `[{"id": "app-1"}]`)
		case "/":
			w.Header().Set("Location", "/jobs/?all")
			w.WriteHeader(http.StatusFound)
		default:
			return false
		}
		return true
	})
	master := page("master", func(w http.ResponseWriter, path string) bool {
		if path == "/json/" {
			fmt.Fprintf(w, `{"workers": [{"id": "worker-1", "host": "10.0.0.2", "webuiaddress": "http://%s"}]}`, worker)
		}
		return path == "/json/"
	})
	c := &consoles{
		cluster: inventory.Cluster{
			Machines: []inventory.Machine{{Name: "m1", Address: "10.0.0.1"}, {Name: "m2", Address: "10.0.0.2"}},
			Spark:    &inventory.Spark{Master: "m1", Console: master}, Jobs: []inventory.Job{{Name: "popular", Machine: "m2", Console: driver}, {Name: "producer", Machine: "m1"}},
		},
		on: func(string) remote.Dialer { return &net.Dialer{} },
	}
	server := httptest.NewServer(c.handler())
	defer server.Close()
	for path, want := range map[string]string{
		"/": "master /", "/app/?appId=app-1": "master /app/?appId=app-1", "/proxy/worker-1/logPage/?a=b": "worker /logPage/?a=b",
		"/proxy/app-1/": "driver /jobs/?all", "/proxy/app-1/static/x.css": "driver /static/x.css", "/proxy/app-2/": "app-2 is not a Spark worker or a running job declared in the stack file\n",
	} {
		resp, err := http.Get(server.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if string(got) != want || err != nil {
			t.Errorf("%s: got %q (%v), want %q", path, got, err, want)
		}
	}
}
