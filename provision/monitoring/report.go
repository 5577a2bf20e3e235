package monitoring

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"weir/provision/machine/jvm"
	"weir/provision/remote"
)

// requestTimeout is the timeout for a Prometheus request, which is served from memory.
const requestTimeout = 3 * time.Second

// Report lists the firing alerts.
type Report struct {
	// Alerts is the total number of alerting rules.
	Alerts int `json:"alerts"`
	// Firing lists the firing alerts, most severe first.
	Firing []Firing `json:"firing"`
}

// Firing is an alert whose condition has held for its required duration.
type Firing struct {
	Name string `json:"name"`
	// Severity is critical or warning.
	Severity string `json:"severity"`
	// Means describes the problem, and Next is the command to run.
	Means string `json:"means"`
	Next  string `json:"next"`
	// Runbook is the section of the manual to follow.
	Runbook string `json:"runbook,omitempty"`
	// Since is the time at which the condition became true.
	Since time.Time `json:"since"`

	// labels identifies the alert among those with the same name. Means does not, because it can include a value.
	labels string
}

// Merge returns the alerts that fire in either report, each of them once. The servers of a pair differ for a while
// after one of them was down, and Alertmanager also notifies of an alert that only one of them sends.
func (r Report) Merge(other Report) Report {
	merged := Report{Alerts: max(r.Alerts, other.Alerts), Firing: append([]Firing{}, r.Firing...)}
	for _, f := range other.Firing {
		i := slices.IndexFunc(merged.Firing, func(known Firing) bool { return known.Name == f.Name && known.labels == f.labels })
		switch {
		case i < 0:
			merged.Firing = append(merged.Firing, f)
		case f.Since.Before(merged.Firing[i].Since):
			merged.Firing[i] = f
		}
	}
	slices.SortStableFunc(merged.Firing, bySeverity)
	return merged
}

func bySeverity(a, b Firing) int {
	return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Means, b.Means))
}

// UntilFull queries the Prometheus server at the given host:port for the number of days until each broker's
// first disk is full, based on the last day's growth. The result is keyed by machine and capped at 365. It
// omits disks with less than three hours of history.
func UntilFull(ctx context.Context, d remote.Dialer, at string) (map[string]float64, error) {
	var resp struct {
		Data struct {
			Result []struct {
				Metric struct{ Instance string }
				Value  [2]any // the timestamp and the value as a string
			}
		}
	}
	err := jvm.Request(ctx, d, requestTimeout, "GET", "http://"+at+"/api/v1/query?query="+url.QueryEscape(untilFull), &resp)
	days := map[string]float64{}
	for _, r := range resp.Data.Result {
		if n, err := strconv.ParseFloat(fmt.Sprint(r.Value[1]), 64); err == nil {
			days[r.Metric.Instance] = n
		}
	}
	return days, err
}

// FetchAlerts returns the alerts that are firing on the Prometheus server at the given host:port, most severe
// first. It omits the watchdog, which reports no problem.
func FetchAlerts(ctx context.Context, d remote.Dialer, at string) (Report, error) {
	var resp struct {
		Data struct {
			Groups []struct {
				Rules []struct {
					Name   string
					Alerts []struct {
						State               string
						ActiveAt            time.Time
						Labels, Annotations map[string]string
					}
				}
			}
		}
	}
	report := Report{Firing: []Firing{}}
	if err := jvm.Request(ctx, d, requestTimeout, "GET", "http://"+at+"/api/v1/rules?type=alert", &resp); err != nil {
		return report, err
	}
	for _, g := range resp.Data.Groups {
		for _, r := range g.Rules {
			report.Alerts++
			for _, a := range r.Alerts {
				if a.State == "firing" && a.Labels["severity"] != noSeverity {
					report.Firing = append(report.Firing, Firing{r.Name, a.Labels["severity"], a.Annotations["summary"], a.Annotations["next"], a.Annotations["runbook"], a.ActiveAt, fmt.Sprintf("%q", a.Labels)})
				}
			}
		}
	}
	slices.SortStableFunc(report.Firing, bySeverity)
	return report, nil
}
