//go:build soak

package e2e

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

const (
	// adviceTimeout bounds following the advice. It allows for the time in which a crashed service has to stay up.
	adviceTimeout = 4 * time.Minute
	// maxAdvice is the number of commands that may be needed for one case.
	maxAdvice = 4
)

var (
	// printedFix matches a printed command that may change something.
	printedFix = regexp.MustCompile("ops ((?:repair|roll|job re|topic elect|topic recover|exec [^`\n]*--root)[^`\n]*)")
	diagnostic = regexp.MustCompile(` -- '?(journalctl|df|ls) |--describe`)
)

// followAdvice runs the first fix that ops verify prints, or otherwise ops doctor, until the cluster is healthy. It reports whether
// ops verify failed. It omits most of the slow checks, which can only make it miss more damage.
func (c *filesCluster) followAdvice(t *testing.T) (failed bool) {
	checks := "machines,zookeeper,brokers,partitions,disk"
	if strings.HasSuffix(t.Name(), ".pem") {
		checks += ",keystores"
	} else if strings.Contains(t.Name(), "popularity") {
		checks += ",jobs"
	}
	for commands, deadline := 0, time.Now().Add(adviceTimeout); ; {
		verdict := c.attempt(t, "verify", "--only="+checks)
		if verdict.code == 0 {
			c.verdict = verdict.all()
			return failed
		} else if commands >= maxAdvice || time.Now().After(deadline) {
			t.Fatalf("the cluster is not healthy after %d suggested commands", commands)
		}
		failed = failed || verdict.code == 10
		fix := firstFix(t, verdict.all())
		if fix == nil {
			fix = firstFix(t, c.attempt(t, "doctor").all())
		}
		for _, args := range fix {
			if out := c.attempt(t, args...).all(); !strings.Contains(out, "no changes, checked in") || strings.Contains(out, "the repair must") {
				commands++
			} else if c.article {
				t.Fatal("got a repair that changed nothing, want advice that works")
			}
		}
	}
}

// firstFix returns the arguments of the commands in the first line that has a fix, as a shell would split them.
func firstFix(t *testing.T, output string) (commands [][]string) {
	for line := range strings.Lines(output) {
		for _, m := range printedFix.FindAllStringSubmatch(line, -1) {
			words, err := exec.Command("sh", "-c", `printf '%s\n' `+m[1]).Output()
			if err != nil {
				t.Fatalf("splitting %q: %v", m[1], err)
			}
			switch args := strings.Split(strings.TrimSpace(string(words)), "\n"); {
			case args[0] == "repair":
				commands = append(commands, append(args, "--yes", "--no-verify"))
			case args[0] != "exec":
				commands = append(commands, append(args, "--yes"))
			case !diagnostic.MatchString(m[1]):
				commands = append(commands, args)
			}
		}
		if commands != nil {
			break
		}
	}
	return commands
}
