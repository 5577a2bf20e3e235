package spark

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"weir/provision/jvm"
	"weir/provision/remote"
)

// askLimit bounds one question: a master answers in milliseconds, and a driver that is asked for
// the first time loads what answers, which takes seconds.
const requestTimeout = 10 * time.Second

// View is the cluster as its master sees it.
type View struct {
	// Status is ALIVE, or RECOVERING while a restarted master waits for its workers.
	Status string `json:"status"`
	// Workers lists all that have ever been registered with this master, Apps those that run.
	Workers []Worker `json:"workers"`
	Apps    []App    `json:"activeapps"`
}

// Worker is a worker as its master sees it. Memory is in MB.
type Worker struct {
	ID string `json:"id"`
	// Console is the URL of its page, which only its own machine reaches.
	Console    string `json:"webuiaddress"`
	Host       string `json:"host"`
	State      string `json:"state"`
	Cores      int    `json:"cores"`
	CoresUsed  int    `json:"coresused"`
	Memory     int    `json:"memory"`
	MemoryUsed int    `json:"memoryused"`
}

// App is an application: a driver that has asked for executors.
type App struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Cores are the processors of its executors.
	Cores int `json:"cores"`
	// Memory is that of each of its executors, in MiB.
	Memory int `json:"memoryperexecutor"`
}

// Alive is the state of a master that works, and of a worker that reports to it.
const Alive = "ALIVE"

// Live says that the master hears of the worker at an address.
func (v View) Live(address string) bool {
	for _, w := range v.Workers {
		if w.Host == host(address) && w.State == Alive {
			return true
		}
	}
	return false
}

// Lost says that a machine has a worker of which the master does not hear.
func (s Spec) Lost(v View, machine string) bool {
	return slices.Contains(s.Workers, machine) && !v.Live(s.address(machine))
}

// Ask asks the master whose console is at an address, through a dialer that reaches it.
func FetchView(ctx context.Context, d remote.Dialer, console string) (View, error) {
	var v View
	if err := Get(ctx, d, "http://"+console+"/json/", &v); err != nil {
		return v, fmt.Errorf("ask Spark's master: %w", err)
	}
	return v, nil
}

// AppOf asks a driver, whose console is at an address, for the id by which the master knows it.
func AppOf(ctx context.Context, d remote.Dialer, console string) (string, error) {
	var apps []struct{ ID string }
	err := Get(ctx, d, "http://"+console+"/api/v1/applications", &apps)
	if err == nil && len(apps) != 1 {
		err = fmt.Errorf("%s tells of %d applications, want 1", console, len(apps))
	}
	if err != nil {
		return "", fmt.Errorf("ask a driver of Spark: %w", err)
	}
	return apps[0].ID, nil
}

// submitted is the form of times in the answers of a driver.
const timeLayout = "2006-01-02T15:04:05.000GMT"

// Running asks a driver since when the oldest part of its work runs; the time is zero if nothing does.
func Running(ctx context.Context, d remote.Dialer, console, app string) (oldest time.Time, err error) {
	var jobs []struct{ SubmissionTime string }
	if err := Get(ctx, d, "http://"+console+"/api/v1/applications/"+url.PathEscape(app)+"/jobs?status=running", &jobs); err != nil {
		return oldest, fmt.Errorf("ask a driver of Spark: %w", err)
	}
	for _, j := range jobs {
		if since, err := time.Parse(timeLayout, j.SubmissionTime); err == nil && (oldest.IsZero() || since.Before(oldest)) {
			oldest = since
		}
	}
	return oldest, nil
}

// Get reads what a console of Spark answers in JSON.
func Get(ctx context.Context, d remote.Dialer, url string, into any) error {
	return jvm.Request(ctx, d, requestTimeout, http.MethodGet, url, into)
}
