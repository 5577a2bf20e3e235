// Package source defines how the exporter collects the metrics of a component other than Kafka.
package source

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"
)

// Source describes a component that reports its state over HTTP.
type Source struct {
	// Flag is the name of the exporter's flag for the component's address, and Usage describes it.
	Flag, Usage string
	// Query returns the current metrics, or nil if the component does not respond. An alert covers that case.
	Query func(address string) []Gauge
}

// Gauge is a metric without labels. The exporter adds its prefix to the name.
type Gauge struct {
	Name, Help string
	Value      float64
}

// requestTimeout limits a request, so that an unresponsive component does not delay the next poll.
const requestTimeout = 5 * time.Second

// Get fetches url and decodes the JSON response.
func Get(url string, into any) error {
	const maxResponseBytes = 8 << 20
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(into)
}
