package demotion

import (
	"context"
	"fmt"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// EnforcePending carries out the demotions that are pending in view, and returns the resulting view.
func EnforcePending(ctx context.Context, admin *cluster.Admin, view cluster.View, note, warn func(string)) (cluster.View, error) {
	if len(Pending(view)) == 0 {
		return view, nil
	}
	result, err := Enforce(ctx, admin, view)
	if err != nil {
		return view, fmt.Errorf("move leadership off the demoted brokers: %w", err)
	}
	if blocked := result.Err(); blocked != nil {
		warn("a demoted broker may lead: " + blocked.Error())
	}
	if n := max(result.Reordered, result.Elected); n > 0 {
		note("moved the brokers in maintenance last in " + phrase.Count(n, "partition"))
	}
	return admin.View(ctx)
}

// Outdated reports whether [Update] has anything to do. Without a demotion or its cordon, it reads no topic.
func Outdated(ctx context.Context, admin *cluster.Admin) (bool, error) {
	view, err := admin.TopicView(ctx, adminapi.NoTopic)
	if err != nil {
		return false, err
	}
	if len(view.Demotions) > 0 {
		if view, err = admin.View(ctx); err != nil {
			return false, err
		}
	}
	if err := ReadCordons(ctx, admin, &view); err != nil {
		return false, err
	}
	c := PlanCordons(view)
	return len(Pending(view))+len(c.Drained)+len(c.Lift)+len(c.Cordon) > 0, nil
}

// Update demotes the brokers in maintenance in the topics that were created since the last command, and updates the
// cordons of brokers that were down.
func Update(ctx context.Context, admin *cluster.Admin, note, warn func(string)) error {
	view, err := admin.View(ctx)
	if err == nil {
		view, err = EnforcePending(ctx, admin, view, note, warn)
	}
	if err != nil {
		return err
	}
	return UpdateCordons(ctx, admin, view)
}
