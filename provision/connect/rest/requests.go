package rest

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

func pathOf(connector string) string { return "/connectors/" + url.PathEscape(connector) }

// ErrUnknownClass means that no installed plugin has a connector's class.
var ErrUnknownClass = errors.New("no installed plugin has this class")

// Problem is a worker's objection to one setting. Its message can have several lines.
type Problem struct{ Key, Message string }

// Validate lets a worker validate a connector's complete configuration. It changes nothing, but the connector may
// connect to its external system. secrets lists the secret values in config, which are removed from the results.
func (c *Client) Validate(ctx context.Context, config map[string]string, secrets []string) (problems []Problem, err error) {
	c.remember(secrets)
	var response struct {
		Configs []struct {
			Value struct {
				Name   string
				Errors []string
			}
		}
	}
	err = c.do(ctx, http.MethodPut, "/connector-plugins/"+url.PathEscape(config[ClassKey])+"/config/validate", config, &response)
	if rejected, ok := errors.AsType[*StatusError](err); ok && strings.Contains(rejected.original, "Failed to find any class") {
		return nil, ErrUnknownClass
	}
	for _, setting := range response.Configs {
		for _, message := range setting.Value.Errors {
			if p := (Problem{setting.Value.Name, message}); !slices.Contains(problems, p) {
				problems = append(problems, p)
			}
		}
	}
	if len(problems) > 0 {
		redact := c.redactor(ctx, c.workers[c.first()], config)
		for i, p := range problems {
			problems[i].Message = redact(p.Message)
		}
	}
	return problems, err
}

// Put creates a connector or replaces its configuration. It restarts the connector even if nothing differs.
func (c *Client) Put(ctx context.Context, name string, config map[string]string) error {
	return c.do(ctx, http.MethodPut, pathOf(name)+"/config", config, nil)
}

// Delete deletes a connector if it exists. Its offsets are kept.
func (c *Client) Delete(ctx context.Context, name string) error {
	if err := c.do(ctx, http.MethodDelete, pathOf(name), nil, nil); !IsNotFound(err) {
		return err
	}
	return nil
}

// SetState requests the state Running, Paused or Stopped, which the connector and its tasks reach later.
func (c *Client) SetState(ctx context.Context, name, state string) error {
	action := map[string]string{Running: "/resume", Paused: "/pause", Stopped: "/stop"}[state]
	return c.do(ctx, http.MethodPut, pathOf(name)+action, nil, nil)
}

// Restart requests a restart of the connector and its tasks, or only of the failed ones.
func (c *Client) Restart(ctx context.Context, name string, onlyFailed bool) error {
	path := pathOf(name) + "/restart?includeTasks=true"
	if onlyFailed {
		path += "&onlyFailed=true"
	}
	return c.do(ctx, http.MethodPost, path, nil, nil)
}

// Offset is a connector's committed position in one partition of its input. The connector defines the keys.
type Offset struct {
	Partition map[string]any `json:"partition"`
	Offset    map[string]any `json:"offset"`
}

// Offsets returns a connector's committed offsets. Numbers have the type json.Number.
func (c *Client) Offsets(ctx context.Context, name string) ([]Offset, error) {
	response := struct{ Offsets []Offset }{[]Offset{}}
	err := c.do(ctx, http.MethodGet, pathOf(name)+"/offsets", nil, &response)
	return response.Offsets, err
}

// ResetOffsets deletes the offsets of a stopped connector.
func (c *Client) ResetOffsets(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodDelete, pathOf(name)+"/offsets", nil, nil)
}

// DeleteOffsets deletes some of the offsets of a stopped connector.
func (c *Client) DeleteOffsets(ctx context.Context, name string, offsets []Offset) error {
	tombstones := make([]Offset, len(offsets))
	for i, o := range offsets {
		tombstones[i].Partition = o.Partition
	}
	return c.do(ctx, http.MethodPatch, pathOf(name)+"/offsets", map[string][]Offset{"offsets": tombstones}, nil)
}
