package web

import (
	"encoding/json"
	"errors"
	"net/http"

	"weir/jobs/popularity/view"
)

type version struct {
	Version string `json:"version"`
}

type state struct {
	Status string `json:"status"`
}

// Problem is the JSON response to a failed request.
type Problem struct {
	Error string `json:"error"`
}

// ready serves the readiness check, which passes if results exist and are being updated.
func (s *Server) ready(w http.ResponseWriter, _ *http.Request) {
	if err := s.Healthy(); err != nil {
		writeError(w, http.StatusServiceUnavailable, err)
		return
	}
	writeJSON(w, http.StatusOK, state{"ok"})
}

// status returns the HTTP status code for err.
func status(err error) int {
	if errors.As(err, new(*view.MissingError)) {
		return http.StatusConflict
	}
	return http.StatusServiceUnavailable // the error may be transient
}

func writeError(w http.ResponseWriter, code int, err error) { writeJSON(w, code, Problem{err.Error()}) }

func writeJSON(w http.ResponseWriter, code int, body any) {
	text, err := json.Marshal(body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	write(w, code, append(text, '\n'))
}

func write(w http.ResponseWriter, code int, text []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(code)
	_, _ = w.Write(text) // the client may have disconnected
}
