package spark

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"

	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/spark"
)

// proxyConsoles returns a proxy for all web UIs, and the path of the master's UI or of a job's driver. These UIs
// have no authentication, so they listen only on their machine's loopback interface.
func proxyConsoles(ctx context.Context, s *opsconn.Session, job string) (http.Handler, string, error) {
	pages := &consoles{cluster: s.Cluster, on: func(machine string) remote.Dialer { return s.On(machine) }}
	if job == "" {
		return pages.handler(), "/", nil
	}
	found, err := s.Cluster.Job(job)
	if err != nil {
		return nil, "", exit.Usage(err)
	}
	if found.Console == "" {
		return nil, "", exit.Usage(fmt.Errorf("job %s does not run on Spark", job))
	}
	id, err := spark.AppOf(ctx, s.On(found.Machine), found.Console)
	return pages.handler(), pathOf(id), err
}

// consoles is a reverse proxy that serves the web UIs of Spark's master, workers and drivers at one address.
// The master's UI is at the root, and the others are at the paths that Spark links to when
// spark.ui.reverseProxy is enabled.
type consoles struct {
	cluster inventory.Cluster
	on      func(machine string) remote.Dialer

	mu sync.Mutex
	// pages maps worker and application IDs to the endpoints of their UIs.
	pages map[string]endpoint
}

// endpoint is a machine and an address as seen from that machine.
type endpoint struct{ machine, address string }

// proxyPrefix is the path prefix of every UI except the master's. It is followed by a worker or application ID.
const proxyPrefix = "/proxy/"

func pathOf(id string) string { return proxyPrefix + id + "/" }

// handler routes each request to the UI that its path refers to.
func (c *consoles) handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		at, prefix := endpoint{c.cluster.Spark.Master, c.cluster.Spark.Console}, ""
		if rest, ok := strings.CutPrefix(r.URL.Path, proxyPrefix); ok {
			id, _, _ := strings.Cut(rest, "/")
			var err error
			if at, err = c.find(r.Context(), id); err != nil {
				http.Error(w, err.Error(), http.StatusNotFound)
				return
			}
			prefix = proxyPrefix + id
		}
		c.proxy(at, prefix).ServeHTTP(w, r)
	})
}

// proxy returns a reverse proxy to an endpoint that strips prefix from request paths.
func (c *consoles) proxy(at endpoint, prefix string) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Path, r.Out.URL.RawPath = strings.TrimPrefix(r.Out.URL.Path, prefix), ""
			r.SetURL(&url.URL{Scheme: "http", Host: at.address})
		},
		ModifyResponse: func(r *http.Response) error {
			if to, err := r.Location(); err == nil && to.Host == at.address {
				r.Header.Set("Location", prefix+strings.TrimPrefix(to.RequestURI(), prefix))
			}
			return nil
		},
		Transport: &http.Transport{DisableKeepAlives: true, DialContext: c.on(at.machine).DialContext},
	}
}

// find returns the endpoint of a worker's or application's UI.
func (c *consoles) find(ctx context.Context, id string) (endpoint, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at, known := c.pages[id]; known {
		return at, nil
	}
	err := c.refresh(ctx)
	if at, known := c.pages[id]; known {
		return at, nil
	}
	return endpoint{}, errors.Join(fmt.Errorf("%s is not a Spark worker or a running job declared in the stack file", id), err)
}

// refresh queries the master and all drivers for the current IDs, which change on every restart.
func (c *consoles) refresh(ctx context.Context) error {
	c.pages = map[string]endpoint{}
	view, err := spark.FetchView(ctx, c.on(c.cluster.Spark.Master), c.cluster.Spark.Console)
	for _, w := range view.Workers {
		console, parseErr := url.Parse(w.Console)
		if m := machineAt(c.cluster, w.Host); m != "" && parseErr == nil {
			c.pages[w.ID] = endpoint{m, net.JoinHostPort("127.0.0.1", console.Port())}
		}
	}
	for _, job := range c.cluster.Jobs {
		if job.Console == "" {
			continue
		}
		id, appErr := spark.AppOf(ctx, c.on(job.Machine), job.Console)
		if appErr == nil {
			c.pages[id] = endpoint{job.Machine, job.Console}
		}
		err = errors.Join(err, appErr)
	}
	return err
}

// machineAt returns the name of the machine with the given address, or "" if there is none.
func machineAt(c inventory.Cluster, address string) string {
	for _, m := range c.Machines {
		if strings.EqualFold(m.Address, address) {
			return m.Name
		}
	}
	return ""
}
