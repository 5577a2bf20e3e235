package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// parameters returns the query parameters of a request. It rejects unknown and repeated parameters.
func parameters(r *http.Request, known ...string) (map[string]string, error) {
	q := map[string]string{}
	for key, values := range r.URL.Query() {
		switch {
		case !slices.Contains(known, key):
			return nil, fmt.Errorf("unknown parameter %q; supported parameters: %s", key, strings.Join(known, ", "))
		case len(values) != 1:
			return nil, fmt.Errorf("parameter %s must be specified only once, got %d values", key, len(values))
		}
		q[key] = values[0]
	}
	return q, nil
}
