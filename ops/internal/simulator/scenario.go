package simulator

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// play runs a scenario from its start. It skips the actions that do not apply.
func play(t *testing.T, actions []string) (*session, error) {
	s, err := create(t, actions[0])
	if err != nil {
		return s, err
	}
	return s, s.play(t, actions[1:])
}

func (s *session) play(t *testing.T, actions []string) error {
	for _, action := range actions {
		if err := s.do(t, action); errors.Is(err, errInapplicable) {
			s.misfired = true
		} else if err != nil {
			return err
		}
	}
	return nil
}

// failure is a scenario that violates an invariant.
type failure struct {
	actions, trace []string
	err            error
}

func failureOf(s *session, err error) failure { return failure{s.actions, s.trace, err} }

var numbers = regexp.MustCompile(`[0-9]+`)

// kind groups the failures that differ only in their machines and counts.
func (f failure) kind() string {
	const significant = 200
	kind := numbers.ReplaceAllString(f.err.Error(), "N")
	return kind[:min(len(kind), significant)]
}

// fileStep matches the steps that only write files, which would make up most of a trace.
var fileStep = regexp.MustCompile(`^ *weir: m[0-9]+: (put|own|mark|enable|directory|user|link|rm|rmdir) `)

// String returns the trace and the command that replays it.
func (f failure) String() string {
	trace := slices.DeleteFunc(slices.Clone(f.trace), fileStep.MatchString)
	return fmt.Sprintf("%v\n%s\nreplay: make simulate SCENARIO='%s'", f.err, strings.Join(trace, "\n"), strings.Join(f.actions, " "))
}

// shrink removes actions, and lets interrupted commands finish, for as long as the scenario fails in the same way.
func (f failure) shrink(t *testing.T) failure {
	if violates(f.err, refusal, completes, explained) { // these hold only for the whole scenario
		return f
	}
	for i := 1; i < len(f.actions); i++ {
		if machine, boots := strings.CutPrefix(f.actions[i], "on:"); boots && slices.Contains(f.actions, "off:"+machine) {
			continue // the operator would neither start nor replace it
		}
		simpler := [][]string{slices.Delete(slices.Clone(f.actions), i, i+1)}
		if name, _, interrupted := strings.Cut(f.actions[i], "@"); interrupted {
			simpler = append(simpler, slices.Replace(slices.Clone(f.actions), i, i+1, name))
		}
		for _, actions := range simpler {
			if s, err := play(t, actions); err != nil && failureOf(s, err).kind() == f.kind() {
				return failureOf(s, err).shrink(t)
			}
		}
	}
	return f
}
