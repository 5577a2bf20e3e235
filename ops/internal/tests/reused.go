package tests

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/tests/temporary"
	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
)

const noReusable = "no reusable test cluster is running"

func (a commands) listReusable(ctx context.Context, format app.Format) error {
	all, err := temporary.List(ctx)
	if err != nil {
		return err
	}
	return a.Show(format, all, func(w io.Writer, style table.Style) error {
		if len(all) == 0 {
			_, err := fmt.Fprintln(w, noReusable)
			return err
		}
		t := table.Table{Style: style}
		t.Head("NAME", "STATE", "KAFKA", "BOOTSTRAP SERVERS", "USER", "FILES")
		for _, r := range all {
			t.Row(r.Name, stateOf(r), r.Version, r.Bootstrap, r.User, strings.Join(r.Sources, ", "))
		}
		_, err := t.WriteTo(w)
		return err
	})
}

func stateOf(r temporary.Reusable) string {
	switch {
	case r.Retired:
		return "ends after " + phrase.Count(r.Runs, "run")
	case r.Bootstrap == "":
		return "starting"
	case r.Runs > 0:
		return "held by " + phrase.Count(r.Runs, "run")
	}
	left := temporary.IdleLimit - time.Since(r.LastUsed)
	return fmt.Sprintf("idle, ends in %.0f min", left.Minutes())
}

func (a commands) stopReusable(ctx context.Context) error {
	all, err := temporary.Stop(ctx)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		a.Println(noReusable)
	}
	for _, r := range all {
		if r.Runs == 0 {
			a.Println("removed cluster " + r.Name)
		} else {
			a.Println("cluster " + r.Name + " ends after its " + phrase.Count(r.Runs, "current run"))
		}
	}
	return nil
}
