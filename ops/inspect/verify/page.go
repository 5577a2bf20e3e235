package verify

import (
	"context"

	"weir/ops/inspect/top"
	"weir/provision/inventory"
)

// checkPage checks that a calculator's page answers on its address for other machines. It asks
// from the job's own machine, as a firewall may refuse all others on purpose.
func checkPage(ctx context.Context, c *checker, job inventory.Job, r *recorder) {
	if job.Page == nil {
		return
	}
	conn, err := c.Machine(ctx, job.Machine)
	if err != nil {
		return // said of the machine
	}
	if !top.Reachable(ctx, conn, job.Page.Address) {
		r.fail(c.jobFinding(job, "a page with the most popular pages", "http://%s/healthz does not answer", job.Page.Address))
		return
	}
	r.note("job %s shows its page on http://%s/", job.Name, job.Page.Address)
}
