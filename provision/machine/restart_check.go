package machine

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"weir/provision/remote"
)

// RestartCheck finds a reason to restart a running service that its files do not show, such as a certificate that the
// process loaded at startup and that is about to expire.
type RestartCheck interface {
	// Script returns a read-only shell command, which becomes part of the observe script.
	Script() string
	// Read interprets the command's output, which is untrusted. It is called only if the service is running.
	Read(ctx context.Context, r remote.Runner, lines []string) (RestartReason, error)
}

// RestartReason returns why a service must restart, or "". replaced holds the new content of the files that the plan
// changes, by path, so that a renewal and its restart happen in the same run.
type RestartReason func(replaced map[string]string) string

func checkSection(v Service, i int) string { return fmt.Sprintf("check %d %s", i, v.Unit) }

func observeRestartChecks(b *strings.Builder, s State) {
	for _, v := range s.Services {
		for i, check := range v.RestartChecks {
			fmt.Fprintf(b, "echo %s\n%s\n", remote.Quote("@"+checkSection(v, i)), check.Script())
		}
	}
}

func readRestartChecks(ctx context.Context, r remote.Runner, s State, a scriptOutput, o Observed) error {
	for _, v := range s.Services {
		is := o.Services[v.Unit]
		for i := 0; i < len(v.RestartChecks) && is.Running(); i++ {
			reason, err := v.RestartChecks[i].Read(ctx, r, a[checkSection(v, i)])
			if err != nil {
				return fmt.Errorf("machine %s: observe: %w", r.Machine(), err)
			}
			is.RestartReasons = append(is.RestartReasons, reason)
			o.Services[v.Unit] = is
		}
	}
	return nil
}

// restartReason returns the first reason for a restart that the service's checks give, or "".
func (s ObservedService) restartReason(replaced map[string]string) (first string) {
	for _, reason := range s.RestartReasons {
		first = cmp.Or(first, reason(replaced))
	}
	return first
}

func (d *differ) restartReason(v Service) string {
	replaced := map[string]string{}
	for _, f := range d.want.Files {
		if d.changed[f.Path] {
			replaced[f.Path] = f.Content
		}
	}
	return d.is.Services[v.Unit].restartReason(replaced)
}
