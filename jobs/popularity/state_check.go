package popularity

import (
	"fmt"
	"net/http"
	"time"

	"weir/jobs/popularity/request"
	"weir/jobs/popularity/store/disk"
)

// serveStateCheck serves [request.StatePath]. It is separate from the health check, because a supervisor that restarts an unhealthy
// calculator would discard the last copy of the totals.
func (c *calculator) serveStateCheck(w http.ResponseWriter, _ *http.Request) {
	e := c.engine.Load()
	if e == nil {
		http.Error(w, "the job is still starting", http.StatusServiceUnavailable)
		return
	}
	var err error
	if state, onDisk := e.ledger.store.(*disk.Store); onDisk {
		err = state.CheckFiles()
	}
	switch {
	case disk.IsDamage(err):
		http.Error(w, err.Error(), request.StatusDamaged)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		fmt.Fprintln(w, "ok")
		e.writeBreaks(w, time.Now())
	}
}

// adviseIfDamaged converts an error that a damaged state has caused to a *RefusalError.
func adviseIfDamaged(err error) error {
	if disk.IsDamage(err) {
		return &RefusalError{"the state is damaged: " + err.Error(), request.DamageAdvice}
	}
	return err
}
