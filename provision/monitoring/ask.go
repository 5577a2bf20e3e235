package monitoring

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"weir/provision/jvm"
	"weir/provision/remote"
)

// askLimit bounds the answer of Prometheus, which has it in memory.
const requestTimeout = 3 * time.Second

// Report lists the alerts that fire.
type Report struct {
	// Alerts counts all of them.
	Alerts int `json:"alerts"`
	// Firing has those that fire, the worst first.
	Firing []Firing `json:"firing"`
}

// Firing is an alert whose condition has held for long enough.
type Firing struct {
	Name string `json:"name"`
	// Severity is Critical or Warning.
	Severity string `json:"severity"`
	// Means says what is wrong, and Next which command to type.
	Means string `json:"means"`
	Next  string `json:"next"`
	// Since is when its condition began to hold.
	Since time.Time `json:"since"`
}

// UntilFull asks the Prometheus at an address, host:port, in how many days the first disk of each broker will be full, at the
// rate of the last day: by machine, 365 at most, and only those whose disks it has watched for hours.
func UntilFull(ctx context.Context, d remote.Dialer, at string) (map[string]float64, error) {
	var resp struct {
		Data struct {
			Result []struct {
				Metric struct{ Instance string }
				Value  [2]any // the time, and the value as text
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

// Ask asks the Prometheus at an address, host:port, which alerts fire: the worst first.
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
				if a.State == "firing" {
					report.Firing = append(report.Firing, Firing{r.Name, a.Labels["severity"], a.Annotations["summary"], a.Annotations["next"], a.ActiveAt})
				}
			}
		}
	}
	slices.SortStableFunc(report.Firing, func(a, b Firing) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Means, b.Means))
	})
	return report, nil
}
