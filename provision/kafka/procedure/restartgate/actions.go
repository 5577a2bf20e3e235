package restartgate

import (
	"context"
	"errors"
	"slices"
	"strings"

	"weir/provision/fleet"
	"weir/provision/kafka/procedure/quorum"
)

// Descriptions of the actions that several gates share.
const (
	textLastLeaders = "elect the last known leaders of offline partitions"
	textLeftovers   = "clear the settings of deleted topics"
	textRepair      = "repair the quorum"
	textDepart      = "remove a departing voter"
	textAdmit       = "add the controller to the quorum"
	textVoters      = "make the declared controllers the voters"
	textElect       = "elect the preferred leaders"
)

// textIf returns the description of an action that the declaration may call for, and otherwise "".
func textIf(expected bool, text string) string {
	if !expected {
		return ""
	}
	return text
}

// Actions returns the actions of an intermediate step. The last step replaces the actions around Healthy with [Roll.Completion].
func (r Roll) Actions() fleet.Actions {
	managed, prepare, upkeep := r.Mode == ManagedVoters, r.Preparation(r.Prepare), r.Upkeep()
	repair := textLastLeaders + textIf(managed, "; "+textRepair)
	release := strings.Trim(r.conversionText()+"; "+textIf(len(r.Leaving) > 0, textDepart), "; ")
	return fleet.Actions{
		BeforeStart: prepare,
		BeforeFirst: []fleet.Action{
			fleet.OnCluster("", r.revertListeners), // the plan lists each deletion
			fleet.OnCluster(textIf(len(r.Dynamic) > 0, "lower or pin min.insync.replicas"), r.holdMinISR),
		},
		CanStop: fleet.Around{
			Before: []fleet.Action{r.clearPostponed(), fleet.OnCluster(repair, r.repair), r.steerRebuilds()},
			After:  append([]fleet.Action{fleet.OnMachine(release, r.release)}, fleet.Only(r.Declares, prepare...)...),
		},
		Rejoined:       upkeep.Then(fleet.Around{After: fleet.Only(r.Declares, fleet.OnMachine(textIf(managed, textAdmit), r.admit))}),
		Joined:         upkeep,
		Healthy:        upkeep,
		RestoreLeaders: r.RestoreLeaders,
	}
}

// Upkeep returns the actions that continue while a gate waits for brokers. They send no request unless there is a rebuild, or
// the settings of deleted topics could not be cleared before the brokers started.
func (r Roll) Upkeep() fleet.Around {
	return fleet.Around{Before: []fleet.Action{r.steerRebuilds(), r.clearPostponed()}, After: []fleet.Action{r.steerRebuilds()}}
}

// Completion returns the actions around the last health check of a change. The voters come first, because some settings can be
// applied only to a healthy cluster. The second election is for the replicas that have rejoined the ISR since the first.
func (r Roll) Completion() fleet.Around {
	return fleet.Around{
		Before: append([]fleet.Action{
			r.tryClearPostponed(),
			fleet.OnCluster(textIf(r.Mode == ManagedVoters, textVoters), r.SetVoters),
			r.applySettings(),
			r.Election(),
		}, r.Upkeep().Before...),
		After: []fleet.Action{
			fleet.OnCluster(r.rebuildText(), r.Rebuilds.Finish),
			fleet.OnCluster(textIf(len(r.Leaving) > 0 || r.Mode.managesQuorum(), "unregister removed nodes"), func(ctx context.Context) error {
				return errors.Join(r.unregisterLeft(ctx), r.unregisterControllers(ctx))
			}),
			fleet.OnCluster(textElect, r.electAtEnd),
			fleet.OnCluster(textIf(r.Finalize && !r.Upgraded, "raise the feature levels"), func(ctx context.Context) error {
				if !r.raises() {
					return nil
				}
				return r.raise(ctx)
			}),
		},
	}
}

// Preparation describes [Roll.Prepare] or a variant of it.
func (r Roll) Preparation(prepare func(context.Context, []string) error) []fleet.Action {
	text := textIf(r.Mode.managesQuorum(), "format empty disks; ") + textIf(r.rebuildText() != "", "throttle rebuilds; ") + textLeftovers
	return []fleet.Action{{Text: text, Do: prepare}}
}

// Election returns the action that elects the preferred leaders.
func (r Roll) Election() fleet.Action { return fleet.OnCluster(textElect, r.ElectPreferred) }

// Convergence returns the action that makes the voters exactly the declared controllers, and waits until they have caught up.
func (r Roll) Convergence() fleet.Action {
	return fleet.OnCluster(textVoters, func(ctx context.Context) error {
		if err := r.SetVoters(ctx); err != nil {
			return err
		}
		return r.CheckVoters(ctx)
	})
}

func (r Roll) applySettings() fleet.Action {
	return fleet.OnCluster(textIf(len(r.Dynamic)+len(r.Logging.Nodes) > 0, "apply the dynamic settings"), func(ctx context.Context) error {
		if err := r.applyDynamic(ctx); err != nil {
			return err
		}
		r.applyLogLevels(ctx)
		return nil
	})
}

func (r Roll) rebuildText() string {
	return textIf(r.Rebuilds != nil && r.Rebuilds.Throttle != "", "adjust or remove the rebuild throttles")
}

// steerRebuilds never fails, because a throttle must not block a repair. [Roll.Completion] reports one that cannot be removed.
func (r Roll) steerRebuilds() fleet.Action {
	return fleet.OnCluster(r.rebuildText(), func(ctx context.Context) error {
		_ = r.Rebuilds.Finish(ctx)
		return nil
	})
}

// clearPostponed completes the part of [Roll.Prepare] that had to wait for the brokers.
func (r Roll) clearPostponed() fleet.Action {
	return fleet.OnCluster(textLeftovers, func(ctx context.Context) error {
		r.TrackCatchUp(ctx)
		return r.Leftovers().AfterStart(ctx)
	})
}

// tryClearPostponed precedes actions that may wait for a node that fails to start. A later clearPostponed reports its error.
func (r Roll) tryClearPostponed() fleet.Action {
	return fleet.OnCluster(textLeftovers, func(ctx context.Context) error {
		_ = r.clearPostponed().Do(ctx, nil)
		return nil
	})
}

// repair elects the last known leaders. It adds controllers back to the quorum after their disks were replaced, including ones that
// were down when the change began. It also removes unresponsive controllers that are leaving, because they count
// toward the majority that every broker restart requires.
func (r Roll) repair(ctx context.Context) error {
	if !r.Admin.Version().UsesKRaft() {
		return nil
	}
	v, err := r.view(ctx)
	if err == nil {
		err = r.electLastLeaders(ctx, v)
	}
	if err != nil {
		return err
	}
	return r.RepairQuorum(ctx, v)
}

func (r Roll) conversionText() string {
	return textIf(r.Finalize && r.Mode.managesQuorum(), "make a static quorum dynamic")
}

// release prepares the quorum for the machine's broker to stop.
func (r Roll) release(ctx context.Context, machine string) error {
	if r.Declares(machine) && (!r.Finalize || !r.Mode.managesQuorum()) { // CanStop refuses an unconfirmed conversion
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err == nil {
		err = r.convertQuorum(ctx, v)
	}
	if err != nil || r.Declares(machine) {
		return err
	}
	return r.Reach(ctx, v, quorum.Goal{Depart: []int32{r.Leaving[machine].ID}})
}

// admit adds the machine's controller to the quorum if it is not a voter with its current disk.
func (r Roll) admit(ctx context.Context, machine string) error {
	if !r.Admin.Version().UsesKRaft() {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	return r.EnsureVoter(ctx, v, machine, maxRejoinLag)
}

// Actions completes the change without waiting for the skipped machines.
func (r Partial) Actions() fleet.Actions {
	a := r.Roll.Actions()
	a.Healthy = fleet.Around{After: []fleet.Action{r.applySettings(), fleet.OnCluster(textElect, r.electAtEnd)}}
	return a
}

// Actions returns the changes to the quorum. The brokers' actions do not apply.
func (c Controllers) Actions() (a fleet.Actions) {
	managed := c.Mode == ManagedVoters
	a.CanStop.Before = []fleet.Action{fleet.OnCluster(textIf(managed, textRepair), c.Repair)}
	a.CanStop.After = []fleet.Action{fleet.OnMachine(textIf(len(c.Leaving) > 0, textDepart), c.Release)}
	if managed {
		a.Rejoined.Before = []fleet.Action{fleet.OnMachine(textAdmit, c.Admit)}
		a.Healthy.Before = []fleet.Action{c.Convergence()}
	}
	return a
}

// Actions combines the actions of the brokers and the controllers. A machine's controller rejoins first, because its broker may
// depend on it, and new controllers join the quorum before others leave it.
func (s Dedicated) Actions() fleet.Actions {
	a, q := s.Roll.Actions(), s.Quorum.Actions()
	a.BeforeStart = s.Preparation(s.Prepare)
	// Neither repair waits for the other.
	a.CanStop.Before = []fleet.Action{s.tryClearPostponed(), fleet.OnCluster(textLastLeaders+"; "+textRepair, func(ctx context.Context) error {
		return errors.Join(s.repair(ctx), s.Quorum.Repair(ctx))
	}), s.steerRebuilds(), s.clearPostponed()}
	a.CanStop.After = slices.Concat([]fleet.Action{fleet.OnCluster(s.conversionText(), s.convert)}, fleet.Only(s.Quorum.has, q.CanStop.After...), a.BeforeStart)
	a.Rejoined = q.Rejoined.Only(s.Quorum.has).Then(s.Upkeep().Only(s.has))
	a.Joined = fleet.Around{Before: []fleet.Action{s.tryClearPostponed(), fleet.OnCluster(textAdmit, s.admitAll)}}.Then(a.Joined)
	a.Healthy = fleet.Around{Before: []fleet.Action{s.tryClearPostponed()}}.Then(q.Healthy).Then(s.Completion())
	return a
}

func (s Dedicated) convert(ctx context.Context) error {
	v, err := s.Admin.View(ctx)
	if err != nil {
		return err
	}
	return s.convertQuorum(ctx, v)
}

func (s Dedicated) admitAll(ctx context.Context) error {
	v, err := s.Quorum.Admin.View(ctx)
	if err != nil {
		return err
	}
	return s.Quorum.Reach(ctx, v, s.Quorum.AdmitAll(v))
}
