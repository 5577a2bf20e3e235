package request

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/google/renameio/v2"
)

// OutcomeFile holds the [Outcome] of the last start that found one of [Rebuilds], as JSON.
const OutcomeFile = ".weir-popularity-outcome"

// Outcome is the result of a calculator's start.
type Outcome struct {
	// Running is true if the calculator has accepted its state, and counts.
	Running bool `json:"running"`
	// Error is the reason why it has exited instead.
	Error string `json:"error,omitempty"`
}

// Report writes the outcome to the working directory dir.
func Report(dir string, o Outcome) error {
	content, err := json.Marshal(o)
	if err == nil {
		err = renameio.WriteFile(filepath.Join(dir, OutcomeFile), content, 0o600, renameio.WithTempDir(dir))
	}
	if err != nil {
		return fmt.Errorf("report the outcome of the request: %w", err)
	}
	return nil
}
