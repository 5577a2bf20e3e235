package spark

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"weir/provision/machine/jvm"
	"weir/provision/remote"
)

// requestTimeout is the timeout for one HTTP request. The master responds within milliseconds, but a driver
// takes seconds to load its REST API on the first request.
const requestTimeout = 10 * time.Second

// View is the state of the cluster as reported by its master.
type View struct {
	// Status is ALIVE, or RECOVERING while a restarted master waits for its workers.
	Status string `json:"status"`
	// Workers lists every worker that has ever registered with this master. Apps lists the running
	// applications.
	Workers []Worker `json:"workers"`
	Apps    []App    `json:"activeapps"`
}

// Worker is a worker as reported by the master. Memory is in MB.
type Worker struct {
	ID string `json:"id"`
	// Console is the URL of the worker's web UI, which is reachable only from its own machine.
	Console    string `json:"webuiaddress"`
	Host       string `json:"host"`
	State      string `json:"state"`
	Cores      int    `json:"cores"`
	CoresUsed  int    `json:"coresused"`
	Memory     int    `json:"memory"`
	MemoryUsed int    `json:"memoryused"`
}

// App is a Spark application, that is, a driver that has requested executors.
type App struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Cores is the total number of cores granted to the application's executors.
	Cores int `json:"cores"`
	// Memory is the memory per executor, in MiB.
	Memory int `json:"memoryperexecutor"`
}

// Alive is the state of a working master, and of a worker that sends heartbeats.
const Alive = "ALIVE"

// Live reports whether the worker at the given address is registered and alive.
func (v View) Live(address string) bool {
	for _, w := range v.Workers {
		if w.Host == host(address) && w.State == Alive {
			return true
		}
	}
	return false
}

// Lost reports whether a machine has a declared worker that the master does not list as alive.
func (s Spec) Lost(v View, machine string) bool {
	return slices.Contains(s.Workers, machine) && !v.Live(s.address(machine))
}

// FetchView queries the master's web UI at the given address for the state of the cluster. d must be able to
// reach it.
func FetchView(ctx context.Context, d remote.Dialer, console string) (View, error) {
	var v View
	if err := Get(ctx, d, "http://"+console+"/json/", &v); err != nil {
		return v, fmt.Errorf("query the Spark master: %w", err)
	}
	return v, nil
}

// AppOf returns the application ID of the driver whose web UI is at the given address.
func AppOf(ctx context.Context, d remote.Dialer, console string) (string, error) {
	var apps []struct{ ID string }
	err := Get(ctx, d, "http://"+console+"/api/v1/applications", &apps)
	if err == nil && len(apps) != 1 {
		err = fmt.Errorf("expected 1 application at %s, got %d", console, len(apps))
	}
	if err != nil {
		return "", fmt.Errorf("query the Spark driver: %w", err)
	}
	return apps[0].ID, nil
}

// timeLayout is the timestamp format of the driver's REST API.
const timeLayout = "2006-01-02T15:04:05.000GMT"

// Running returns the submission time of the driver's oldest running Spark job, or the zero time if no job is
// running.
func Running(ctx context.Context, d remote.Dialer, console, app string) (oldest time.Time, err error) {
	var jobs []struct{ SubmissionTime string }
	if err := Get(ctx, d, "http://"+console+"/api/v1/applications/"+url.PathEscape(app)+"/jobs?status=running", &jobs); err != nil {
		return oldest, fmt.Errorf("query the Spark driver: %w", err)
	}
	for _, j := range jobs {
		if since, err := time.Parse(timeLayout, j.SubmissionTime); err == nil && (oldest.IsZero() || since.Before(oldest)) {
			oldest = since
		}
	}
	return oldest, nil
}

// Get fetches a URL from a Spark web UI and decodes the JSON response.
func Get(ctx context.Context, d remote.Dialer, url string, into any) error {
	return jvm.Request(ctx, d, requestTimeout, http.MethodGet, url, into)
}
