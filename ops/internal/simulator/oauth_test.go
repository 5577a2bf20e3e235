package simulator

import (
	"slices"
	"strings"
	"testing"
)

func TestUp_KeepsTokenValidatorUntilAuthenticationIsDisabled(t *testing.T) {
	for _, scenario := range []string{"security up", "security up@25 up"} {
		t.Run(scenario, func(t *testing.T) {
			s, err := create(t, "secured:1")
			if err == nil {
				s.file.oauth = true
				err = s.play(t, strings.Fields("up "+scenario))
			}
			if err != nil || !s.last.succeeded {
				t.Fatal(failureOf(s, err))
			}
			trace := s.trace[slices.Index(s.trace, "security"):]
			removed := slices.IndexFunc(trace, func(line string) bool {
				return strings.Contains(line, "m1: rm ") && strings.Contains(line, "TokenValidator.java")
			})
			if restarts := strings.Count(strings.Join(trace[:removed+1], "\n"), "m1: restart weir-kafka.service"); restarts < 2 {
				t.Errorf("the validator was removed after %d restarts, want it in the first two:\n%s", restarts, strings.Join(trace, "\n"))
			}
		})
	}
}
