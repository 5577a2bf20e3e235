package inspect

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

	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/spark"
)

// consoles serves the pages of Spark's master, workers and drivers at one address: the master's at
// its root, and the others at the paths to which Spark's links lead (spark.ui.reverseProxy).
type consoles struct {
	cluster inventory.Cluster
	on      func(machine string) remote.Dialer

	mu sync.Mutex
	// pages maps the ids of workers and applications to the places of their pages.
	pages map[string]endpoint
}

// place is a machine, and an address as that machine sees it.
type endpoint struct{ machine, address string }

// proxied begins the paths of all pages but the master's. The id of a worker or application follows.
const proxyPrefix = "/proxy/"

func pathOf(id string) string { return proxyPrefix + id + "/" }

// handler answers a browser.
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

// proxy brings requests to a page, without the prefix of their paths.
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

// find returns the place of a worker's or an application's page.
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
	return endpoint{}, errors.Join(fmt.Errorf("%s is no worker, and no running job of the stack file", id), err)
}

// look asks the master and all drivers for their ids, which are new after each start.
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

// machineAt returns the name of the machine with an address, or "".
func machineAt(c inventory.Cluster, address string) string {
	for _, m := range c.Machines {
		if strings.EqualFold(m.Address, address) {
			return m.Name
		}
	}
	return ""
}
