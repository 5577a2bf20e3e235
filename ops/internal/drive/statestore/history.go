package statestore

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
)

// Change is an entry in a stack's history.
type Change struct {
	Kind        apitype.UpdateKind
	Started     time.Time `json:"-"`
	Environment struct {
		Head   string `json:"git.head"`
		Author string `json:"git.author"`
		// Dirty is "true" if the Pulumi CLI ran with uncommitted changes.
		Dirty string `json:"git.dirty"`
	}
	// Config is the stack file's configuration as a JSON object. Secrets are encrypted, or omitted by cloud backends.
	Config json.RawMessage
	// Hidden lists the keys of the omitted secrets.
	Hidden  []string `json:"-"`
	Message string
	Result  string
	// ResourceChanges counts the completed operations.
	ResourceChanges map[apitype.OpType]int
}

// Succeeded reports whether the operation completed without an error.
func (c Change) Succeeded() bool { return c.Result == string(apitype.SucceededResult) }

func (d directory) History(_ context.Context, limit int) ([]Change, error) {
	files, err := filepath.Glob(filepath.Join(d.HistoryDir(), "*.history.json"))
	if err != nil {
		return nil, err
	}
	slices.Sort(files) // the names end in a timestamp
	slices.Reverse(files)
	var history []Change
	for _, file := range files[:min(limit, len(files))] {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var entry struct {
			Change
			StartTime int64
		}
		if err := json.Unmarshal(text, &entry); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		entry.Started = time.Unix(entry.StartTime, 0)
		history = append(history, entry.Change)
	}
	return history, nil
}

func (c cloud) History(ctx context.Context, limit int) ([]Change, error) {
	out, err := c.CLI.Output(ctx, "stack", "history", "--stack", c.Name, "--json", "--page-size", strconv.Itoa(limit))
	if err != nil {
		return nil, err
	}
	return parseCLIHistory([]byte(out))
}

// parseCLIHistory converts the output of pulumi stack history --json, which wraps each configuration value.
func parseCLIHistory(out []byte) ([]Change, error) {
	var entries []struct {
		Change
		StartTime time.Time
		Config    map[string]struct {
			Value, ObjectValue json.RawMessage
			Secret             bool
		}
	}
	if err := json.Unmarshal(out, &entries); err != nil {
		return nil, fmt.Errorf("read the output of pulumi stack history: %w", err)
	}
	var history []Change
	for _, entry := range entries {
		config := map[string]json.RawMessage{}
		for key, v := range entry.Config {
			switch {
			case v.Secret:
				entry.Hidden = append(entry.Hidden, key)
			case v.ObjectValue != nil:
				config[key] = v.ObjectValue
			default:
				config[key] = v.Value
			}
		}
		text, err := json.Marshal(config)
		if err != nil {
			return nil, err
		}
		entry.Started, entry.Change.Config = entry.StartTime, text
		history = append(history, entry.Change)
	}
	return history, nil
}
