package statestore

import (
	"testing"
	"time"
)

func TestParseCLIHistory(t *testing.T) {
	history, err := parseCLIHistory([]byte(`[{"version": 2, "kind": "update", "startTime": "2026-03-04T10:00:00.000Z",
		"environment": {"git.head": "abc"}, "config": {
			"weir:cluster": {"value": "{\"name\":\"demo\"}", "objectValue": {"name": "demo"}, "secret": false},
			"weir:plain": {"value": "text", "secret": false}, "weir:sshPassword": {"secret": true}}}]`))
	if err != nil || len(history) != 1 {
		t.Fatalf("got %v, %v; want one entry", history, err)
	}
	const config = `{"weir:cluster":{"name":"demo"},"weir:plain":"text"}`
	got, started := history[0], time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	if got.Kind != "update" || !got.Started.Equal(started) || got.Environment.Head != "abc" || string(got.Config) != config {
		t.Errorf("got %+v with config %s; want an update at %v from commit abc with config %s", got, got.Config, started, config)
	}
}
